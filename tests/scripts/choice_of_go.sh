#!/usr/bin/env bash
# choice_of_go.sh
#
# Which Go and which memberlist the scripts take. Each Go of this test is a stub.
source "$(dirname "$0")/../support/shell_tests.sh"

copy_scripts
scripts=$dir/project/scripts
cp -r "$(dirname "$0")/../../interop/go-peer" "$dir/project/interop"
sed -i "s,/usr/local/go,$dir/local," "$scripts/go/find.sh"
export PATH=$dir/bin:$PATH
unset GOTOOLCHAIN

# install_go FOLDER VERSION: unless GOTOOLCHAIN is local, it switches to the Go in $dir/newer.
# With ONLY_PLAIN set, it fails to build our package.
install_go() {
    mkdir -p "$1/bin"
    cat >"$1/bin/go" <<END
#!/bin/sh
case "\$*" in
    "env GOVERSION") echo $2 ;;
    "env GOENV") echo "$dir/settings" ;;
    "env GOROOT") if [ "\$GOTOOLCHAIN" = local ]; then echo "$1"; else echo "$dir/newer"; fi ;;
    build*) echo "$2 \$*" \$(cat go.mod) >&2; [ -z "\$ONLY_PLAIN" ] || ! grep -q /cluster go.mod ;;
esac
END
    chmod +x "$1/bin/go"
}

install_go "$dir/newer" go1.26.1
install_go "$dir" go1.19.8
expect "Go 1.19 builds a plain peer" 0 "^go1.19.8 .*,plain .*memberlist v0.5.0$" "$scripts/go/peer"
install_go "$dir" go1.24.4
expect "Go 1.24 builds our package" 0 "^go1.24.4 .*metrics -o .*memberlist v0.5.3 .*/cluster" "$scripts/go/peer"
expect "a memberlist that does not suit it gets a plain peer" 0 ",plain .*memberlist v0.5.2$" \
    env ONLY_PLAIN=1 "$scripts/go/peer" v0.5.2
install_go "$dir/local" go1.26.2
expect "a recent Go in /usr/local beats an old one on PATH" 0 "^go1.26.2 " "$scripts/go/peer"
rm -r "${dir:?}/local"
expect "GOTOOLCHAIN is respected" 0 "^go1.26.1 " env GOTOOLCHAIN=auto "$scripts/go/peer"
echo GOTOOLCHAIN=auto >"$dir/settings"
expect "also in Go's own settings" 0 "^go1.26.1 " "$scripts/go/peer"
rm "$dir/settings"

write_stub cmake 'exit 1'
expect "an old Go is enough for the demo" 1 "build demo demo-member go_peer" "$scripts/demo"
expect "and CMake is told of it" 1 "GO_EXECUTABLE=$dir/bin/go" "$scripts/demo"
expect "Serf needs a newer one" 77 "SKIPPED: .*Go 1.26" "$scripts/interop" serf-tcp-only

write_stub cmake ''
printf '#!/bin/sh\necho PASS\n' >"$dir/project/interop/clusters/cluster.sh"
expect "a list of scenarios gets the chosen peer" 0 "crash .*--go-peer .*/v0.3.1/go-peer" \
    env TMPDIR="$dir" "$scripts/interop" --memberlist v0.3.1 crash

install_go "$dir" go1.17
printf '#!/bin/sh\necho PASS\n' >"$scripts/interop"
"$scripts/demo" >"$dir/demo"
expect "without a Go, the demo's last line says so" 0 "nothing was shown about Go" tail -n 1 "$dir/demo"
conclude
