#!/bin/sh
# rpm.sh ARCH RPM_ARCH: wraps the static program for ARCH, and whatever else `make install`
# installs, in an RPM in build/release.
set -eu
umask 022

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
time=$(sh src/packaging/source.sh time)

# The caller's BINDIR or ~/.rpmmacros must not shape the package.
bare() { env -i PATH="$PATH" HOME="$work" LC_ALL=C SOURCE_DATE_EPOCH="$time" "$@"; }

bare make -s -o all install B="build/static-$1" DESTDIR="$root" PREFIX=/usr
bare gzip -9n "$root"/usr/share/man/man?/*
install -Dm 644 -t "$root/usr/share/licenses/rlock" LICENSE build/release/LIBRARIES.txt
install -Dm 644 -t "$root/usr/share/doc/rlock" CHANGELOG.md
find "$root" -exec touch -d "@$time" {} +

# The package owns each file, but only the directories that are named after it.
find "$root" -type d -name rlock -printf '%%dir /%P\n' -o \
    -type f -path "$root/usr/share/licenses/*" -printf '%%license /%P\n' -o \
    ! -type d -printf '/%P\n' >"$work/files"

bare rpmbuild --quiet -bb --target "$2-linux" --define "_topdir $work" --define "_dbpath $work/db" \
    --define "rlock_version $(cat VERSION)" --define "rlock_date $(bare date -ud "@$time" '+%a %b %d %Y')" \
    src/packaging/rlock.spec
mv "$work/RPMS/$2"/*.rpm build/release
