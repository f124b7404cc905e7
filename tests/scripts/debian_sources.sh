#!/usr/bin/env bash
# debian_sources.sh
#
# The libraries of the static agent are built from sources with Debian's security updates. The
# programs of this test are stubs.
# shellcheck disable=SC2016  # for the stubs
source "$(dirname "$0")/../support/shell_tests.sh"
source "$(dirname "$0")/../../scripts/platform/debian.sh"
source "$(dirname "$0")/../../scripts/platform/cross.sh"

mkdir "$dir/bin"
PATH=$dir/bin:$PATH folder=$dir/platforms
export version=1 security="Debian-Security file:/fixes/" uri="'file:/a'"
write_stub dpkg-source 'mkdir unpacked && echo "$version" >unpacked/version'
write_stub apt-get 'case "$*" in
    indextargets*ORIGIN*) echo "Debian Debian file:/debian/" ;;
    indextargets*) echo "$security" ;;
    *--print-uris*) echo "$uri openssl_$version.dsc" ;;
esac'
list=$folder/apt/deb-src-bookworm-amd64/sources.list tree=$folder/musl-libraries/trees/openssl

unpack_sources openssl
expect "sources come from the security suite, too" 0 " file:/fixes/ bookworm-security main$" cat "$list"
security="" unpack_sources lz4
expect "even if the system lists none" 0 " file:/debian-security/ bookworm-security main$" cat "$list"

mkdir -p "$tree"
discard_outdated_sources
report "a library that is up to date is kept" "$([[ -d "$tree" ]] || echo "its tree is gone")"
version=2
discard_outdated_sources
report "an outdated one is built again" "$([[ ! -d "$tree" ]] || echo "its tree is still there")"
unpack_sources openssl
expect "from the new source" 0 "^2$" cat "$folder/sources/openssl/version"

mkdir -p "$tree"
write_stub dpkg-parsechangelog 'cat "${4%/debian/changelog}/version"'
expect "the result names its version" 0 "^openssl 2, including security updates$" echo "$(describe_sources "$folder/musl-libraries")"
with_security_updates=false
unpack_sources re2
report "the security suite can be declined" "$(grep bookworm-security "$list")"
expect "and the result says so" 0 "^openssl 2, WITHOUT security updates$" echo "$(describe_sources "$folder/musl-libraries")"
conclude
