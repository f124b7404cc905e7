#!/usr/bin/env python3
"""tests/install/private_symbols.py FOLDER

Fails if a library in FOLDER, static or shared, defines a symbol that a user's program could define
differently, with another version of a header-only library. A hidden symbol counts, too: in a static
library, the linker still merges it.

It knows what is allowed, not what is forbidden, so it also notices a new dependency.
scripts/cmake/PrivateNames.cmake is where that gets its private names.
"""
import re
import subprocess
import sys
from pathlib import Path

# A process has one version of these, because they are linked: inline code must agree with it.
LINKED = ("std", "__gnu_cxx", "__cxxabiv1", "__pstl", "absl", "prometheus", "re2", "snappy")

# In a mangled name: what may precede the outermost scope, such as "vtable for" or "const member".
PREFIX = r"_Z(?:T[VTISHWC]|G[VR]|T[hv][n0-9_]+_)?Z*(?:N[rVKRO]*)?"
OF_LINKED = re.compile(PREFIX + "(?:S[tabsiod]|" + "|".join(f"{len(name)}{name}" for name in LINKED) + ")")
OF_COMPILER = re.compile(
    r"_ZT[IS][PFAM]"  # type_info of pointers, functions and arrays
    r"|_Z(?:nw|na)[jm]Pv$|_Z(?:dl|da)PvS_$"  # placement new and delete
    r"|(?:__gxx_personality_v0|__clang_call_terminate|__bss_start|_edata|_end|_init|_fini)$"
    r"|__x86\.get_pc_thunk\."
)
OUTERMOST_SCOPE = re.compile(r"(?<![\w:])(\w+)::")


def defined_symbols(library: Path) -> list[str]:
    table = "--extern-only" if library.suffix == ".a" else "--dynamic"
    listing = subprocess.check_output(["nm", table, "--defined-only", str(library)], text=True)
    rows = (line.split() for line in listing.splitlines())
    return sorted({row[2].removeprefix("DW.ref.") for row in rows if len(row) == 3})


def is_safe(mangled: str, readable: str) -> bool:
    if "memberlist" in mangled:  # our own, or with a private name
        return True
    if not OF_LINKED.match(mangled) and not OF_COMPILER.match(mangled):
        return False
    # A template of the standard library is only as safe as its arguments.
    return all(scope in LINKED for scope in OUTERMOST_SCOPE.findall(readable))


def check(library: Path) -> bool:
    symbols = defined_symbols(library)
    readable = subprocess.check_output(["c++filt"], input="\n".join(symbols), text=True).splitlines()
    unsafe = [name for mangled, name in zip(symbols, readable, strict=True) if not is_safe(mangled, name)]
    if symbols and not unsafe:
        print(f"ok      {library.name}: none of {len(symbols)} symbols can be replaced")
        return True
    print(f"FAILED  {library.name}: {len(unsafe)} of {len(symbols)} symbols can be replaced, such as")
    for name in sorted(unsafe, key=len)[:8]:
        print(f"            {name[:200]}")
    return False


def main() -> int:
    folder = Path(sys.argv[1])
    libraries = sorted([*folder.glob("libmemberlist*.a"), *folder.glob("libmemberlist*.so")])
    if not libraries:
        print(f"FAILED  there is no library in {folder}")
        return 1
    results = [check(library) for library in libraries]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
