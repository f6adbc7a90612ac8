# This file only wraps the tree and the file list that rpm.sh has put into _topdir.

# RHEL in FIPS mode refuses MD5 digests, and older versions of rpm cannot read zstd.
%global _binary_filedigest_algorithm 8
%global _binary_payload w6.xzdio
# The same commit gives the same bytes.
%global _buildhost rlock
%global use_source_date_epoch_as_buildtime 1
# The program stays as it is in the release: rpm strips nothing, and adds no links.
%global __spec_install_post %{nil}
%global _build_id_links none

Name: rlock
Version: %{rlock_version}
Release: 1
Summary: Run a command under a lock that many hosts share
Group: System/Base
URL: https://github.com/OWNER/rlock
Packager: The rlock authors
# rlock's own, and those in LIBRARIES.txt
License: MIT AND Apache-2.0 AND BSD-3-Clause AND LGPL-2.1-or-later AND Zlib AND GPL-3.0-or-later WITH GCC-exception-3.1
AutoReqProv: no

%description
rlock does what flock(1) does, but it also works across hosts, containers and
CI runners. It takes a lock on a Redis or Valkey server, runs a command, renews
the lock while the command runs, and exits with the command's status.

The program is linked statically, and contains its own OpenSSL.

%install
cp -a "%{_topdir}/root/." "%{buildroot}"

%post
systemd-tmpfiles --create rlock.conf 2>/dev/null || true

%files -f %{_topdir}/files

%changelog
* %{rlock_date} The rlock authors - %{version}-%{release}
- See CHANGELOG.md.
