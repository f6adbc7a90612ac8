#!/bin/sh
# portable.sh PACKAGE: fails if the dependencies of this Debian package exclude Debian 12,
# Ubuntu 22.04 or a later version of them.
set -eu

oldest_glibc=2.35 # Ubuntu 22.04

depends=$(dpkg-deb -f "$1" Depends)
glibc=$(echo "$depends" | sed -n 's/^libc6 (>= \([0-9.]*\))$/\1/p')
if [ -z "$glibc" ] || dpkg --compare-versions "$glibc" gt "$oldest_glibc"; then
	echo "${1##*/} cannot be published: it depends on $depends," \
	    "but may need only glibc $oldest_glibc (build it on Debian 12)" >&2
	exit 1
fi
