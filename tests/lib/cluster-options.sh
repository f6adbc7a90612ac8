#!/bin/sh
# cluster-options.sh SERVER: print the options that make this server a node of a cluster without TLS.
# Redis 8.12 starts such a node only if the protection of its bus is turned off, so the caller has to
# bind it to a loopback address.  Older versions and Valkey refuse that option.
set -eu

option=--cluster-bus-port-protected-mode

# A server that knows the option complains about the value.  Without a port, no server starts.
if "$1" --port 0 "$option" neither 2>&1 | grep -q "must be 'yes' or 'no'"; then
	echo "--cluster-enabled yes $option no"
else
	echo '--cluster-enabled yes'
fi
