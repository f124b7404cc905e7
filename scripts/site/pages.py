"""pages.py FOLDER

Copies the project's Markdown pages into FOLDER for MkDocs, with the files that they link to. Source files become pages, too.
Also copies the site's style sheet.
"""
import os
import pathlib
import re
import shutil
import sys

LINK = re.compile(r"(?<=\]\()([^)#\s]+)")
TABLE_ROW = re.compile(r"^\|.*", re.MULTILINE)
CODE = re.compile(r"`[^`]*`")
LANGUAGES = {".cpp": "cpp", ".hpp": "cpp", ".go": "go", ".py": "python", ".sh": "bash"}


def find_pages():
    """Returns all Markdown files outside of build folders and hidden ones."""
    for folder, subfolders, files in os.walk("."):
        subfolders[:] = sorted(name for name in subfolders if name != "build" and not name.startswith("."))
        yield from (pathlib.Path(folder, name) for name in sorted(files) if name.endswith(".md"))


def add_linked(page, link, folder):
    """Copies the file that a page links to, and returns the link to the copy."""
    target = pathlib.Path(os.path.normpath(page.parent / link))
    if target.suffix == ".md" or not target.is_file():
        return link
    copy = folder / target
    copy.parent.mkdir(parents=True, exist_ok=True)
    if target.suffix not in LANGUAGES:
        shutil.copy(target, copy)
        return link
    copy.with_name(copy.name + ".md").write_text(f"# {target.name}\n\n`{target}`\n\n````{LANGUAGES[target.suffix]}\n{target.read_text()}````\n")
    return link + ".md"


def unescape_bars(row: re.Match[str]) -> str:
    """GitHub needs a backslash before a bar in a table's code. MkDocs needs none, and would show it."""
    return CODE.sub(lambda code: code[0].replace("\\|", "|"), row[0])


def main():
    folder = pathlib.Path(sys.argv[1])
    shutil.rmtree(folder, ignore_errors=True)
    for page in find_pages():
        text = LINK.sub(lambda link: add_linked(page, link[0], folder), page.read_text())
        (folder / page).parent.mkdir(parents=True, exist_ok=True)
        (folder / page).write_text(TABLE_ROW.sub(unescape_bars, text))
    shutil.copy(pathlib.Path(__file__).with_name("site.css"), folder)


main()
