# Sourced by scripts/platforms: files of other suites and architectures of Debian. They come from
# the system's own mirror, with package lists apart from the system's, and nothing is installed.
# shellcheck shell=bash
# shellcheck disable=SC2154  # `folder` comes from scripts/platforms

with_security_updates=true

debian_mirror() {
    apt-get indextargets --format '$(ORIGIN) $(LABEL) $(REPO_URI)' | sed -n 's/^Debian Debian //p' | head -n 1
}

# A system from debootstrap lists no security archive. By convention, it lies beside the main one.
security_mirror() {
    local listed
    listed=$(apt-get indextargets --format '$(LABEL) $(REPO_URI)' | sed -n 's/^Debian-Security //p' | head -n 1)
    echo "${listed:-$(debian_mirror | sed 's,/*$,-security/,')}"
}

# use_suite TYPE SUITE ARCHITECTURE: sets `apt` to the options with which apt's programs see only
# these packages. TYPE is deb or deb-src. Sources become part of the static agent, so they include
# the security updates unless the user declines them.
use_suite() {
    local state=$folder/apt/$1-$2-$3 signed='[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]'
    apt=(-qq -o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=/dev/null
        -o "Dir::State=$state" -o "Dir::State::status=$state/status" -o "Dir::Cache=$state"
        -o "APT::Architecture=$3" -o "APT::Architectures=$3" -o APT::Sandbox::User=root
        -o Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false)
    mkdir -p "$state"/{lists/partial,archives/partial}
    touch "$state/status"
    echo "$1 $signed $(debian_mirror) $2 main" >"$state/sources.list"
    if [[ $1 == deb-src ]] && $with_security_updates; then
        echo "$1 $signed $(security_mirror) $2-security main" >>"$state/sources.list"
    fi
    apt-get "${apt[@]}" --error-on=any update
}

# unpack NAME SUITE ARCHITECTURE PACKAGE...: sets `root` to a folder with the files of these
# packages.
unpack() {
    local apt package
    root=$folder/debian-$1
    [[ "$(cat "$root/complete" 2>/dev/null)" != "$*" ]] || return 0
    rm -rf "$root"
    mkdir -p "$root"
    use_suite deb "$2" "$3"
    (cd "$root" && apt-get "${apt[@]}" download "${@:4}")
    for package in "$root"/*.deb; do dpkg-deb --extract "$package" "$root"; done
    echo "$*" >"$root/complete"
}

# unpack_sources PACKAGE...: puts each source package of Debian 12 into $folder/sources/PACKAGE.
unpack_sources() {
    local apt package
    for package in "$@"; do
        [[ ! -d "$folder/sources/$package" ]] || continue
        [[ -v apt ]] || use_suite deb-src bookworm amd64
        mkdir -p "$folder/sources/download"
        env -C "$folder/sources/download" apt-get "${apt[@]}" source --download-only "$package" ||
            fail "the mirror did not deliver the sources of $package; see --help if they are those of the security suite"
        (cd "$folder/sources/download" && dpkg-source --no-copy -x ./*.dsc unpacked >/dev/null 2>&1 && mv unpacked "../$package")
        rm -r "$folder/sources/download"
        source_files "$package" >"$folder/sources/$package.files"
    done
}

# source_files PACKAGE: prints the names, sizes and hashes of the files of its newest version.
source_files() { apt-get "${apt[@]}" source --print-uris "$1" | sed -n "s/^'[^ ]* //p"; }

# Removes the sources that Debian has updated since an earlier run, and their build trees.
discard_outdated_sources() {
    local apt path package
    rm -rf "$folder/sources/download"
    for path in "$folder"/sources/*; do
        [[ -d "$path" ]] || continue
        [[ -v apt ]] || use_suite deb-src bookworm amd64
        package=${path##*/}
        source_files "$package" | cmp -s - "$path.files" || rm -rf "$folder"/*-libraries/trees/"$package" "$path"
    done
}

# new_system NAME SUITE: sets `system` to a folder with a minimal Debian, which has the files of the
# project in /memberlist. What an earlier run has installed or built there stays.
new_system() {
    system=$folder/$1
    ((EUID == 0)) || fail "a chroot needs root"
    [[ -d "$system/memberlist" ]] || {
        rm -rf --one-file-system "$system"
        run debootstrap --variant=minbase "$2" "$system" "$(debian_mirror)" >"$system.log"
        mkdir "$system/memberlist"
    }
    # It reaches the mirror and PyPI as this system does.
    apt-config dump Acquire | grep -E 'Proxy|Check-' >"$system/etc/apt/apt.conf.d/host" || true
    [[ ! -d /usr/local/share/ca-certificates ]] || cp -r /usr/local/share/ca-certificates "$system/usr/local/share"
    find "$system/memberlist" -mindepth 1 -maxdepth 1 ! -name build -exec rm -rf {} +
    git ls-files -z | tar -c --null -T - | tar -x -C "$system/memberlist"
}

# in_system COMMAND: runs a line of the shell there.
in_system() {
    # shellcheck disable=SC2016  # for the inner shell
    run_stoppable unshare --mount sh -c 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" &&
        exec chroot "$0" env PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive sh -c "$1" </dev/null' "$system" "$1"
}
