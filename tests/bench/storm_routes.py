# SPDX-License-Identifier: MIT
"""Sets up what the runs of a storm connect to: the link, the servers, and a proxy or Sentinels.

This needs the network namespace of link.bash.  The files are in the current directory.
"""
import enum
import os
import shutil
import sys
from pathlib import Path

from small_server import (TLS_NAME, Process, SmallServer, make_certificate, start_service,
                          wait_until)

OWN_ADDRESS = os.environ["LINK_OWN_ADDRESS"]
PEER_ADDRESS = os.environ["LINK_PEER_ADDRESS"]
LINK = Path(os.environ["RLOCK_BUILD"], "bench/link").absolute()
MBIT_PER_S = 1000
PORTS = range(7000, 8000)  # below those that Linux gives to clients
SMALL_SENTINELS = 3

SNI_PROXY = """
defaults
  mode tcp
  timeout connect 10s
  timeout client 5m
  timeout server 5m
frontend by_name
  bind {address}:{port}
  bind unix@proxy.sock
  tcp-request inspect-delay 5s
  tcp-request content accept if {{ req.ssl_hello_type 1 }}
  use_backend small if {{ req.ssl_sni {name} }}
backend small
  server small 127.0.0.1:{server_port}
"""

SENTINEL = """
sentinel announce-ip {address}
sentinel monitor small {address} {port} {quorum}
"""

# No port is used twice, so nothing that is left of one row can reach the servers of the next.
unused_ports = iter(PORTS)


class Route(enum.Enum):
    DIRECT = "one server"
    SNI = "behind SNI"
    CLUSTER = "cluster"
    CLUSTER_WITH_REPLICA = "cluster with a replica"
    SENTINEL = "Sentinel"
    SMALL_SENTINELS = "small Sentinels"


class Site:
    """Everything at the far end of the link.  The servers also use the link among themselves,
    because they know each other only by the address that they announce to the runs."""

    url: str
    primary: SmallServer  # at the start of the storm
    replica: SmallServer  # only on the routes that can fail over

    def __init__(self) -> None:
        self.small_servers: list[SmallServer] = []
        self.services: list[Process] = []

    def set_up(self, route: Route, round_trip_ms: int) -> None:
        self.services.append(start_service(LINK, os.environ["LINK_DEVICE"], PORTS[0], PORTS[-1],
                                           MBIT_PER_S, round_trip_ms))
        make_certificate()

        match route:
            case Route.DIRECT:
                self.primary = self._start_server("primary")
                self.url = url_of("rediss", self.primary.port)
            case Route.SNI:
                self.primary = self._start_server("primary")
                self._start_sni_proxy()
            case Route.CLUSTER:
                self._start_cluster()
            case Route.CLUSTER_WITH_REPLICA:
                self._start_cluster()
                self._add_cluster_replica()
            case Route.SENTINEL:
                self.primary = self._start_server("primary")
                self._start_sentinels(1)
            case Route.SMALL_SENTINELS:
                self.primary = self._start_server("primary")
                self._add_replica()
                self._start_small_sentinels()

        self.primary.calibrate_quota()
        for server in self.small_servers:
            server.share = self.primary.share

    def kill(self) -> None:
        # A server that has been restarted has a new process.
        for process in [server.process for server in self.small_servers] + self.services:
            process.kill()
            process.wait()

    def _start_server(self, name: str, *settings: str) -> SmallServer:
        server = SmallServer(name, OWN_ADDRESS, next(unused_ports),
                             ["--save", "", "--dbfilename", f"{name}.rdb",
                              "--repl-diskless-sync-delay", "0", *settings])
        self.small_servers.append(server)
        return server

    def _start_sni_proxy(self) -> None:
        if not shutil.which("haproxy"):
            sys.exit("storms: haproxy is missing (make deps-bench installs it)")

        port = next(unused_ports)
        Path("proxy.cfg").write_text(SNI_PROXY.format(
            address=OWN_ADDRESS, port=port, name=TLS_NAME, server_port=self.primary.port))
        self.services.append(start_service(*"haproxy -q -db -n 450 -f proxy.cfg".split()))
        wait_until(Path("proxy.sock").exists)
        self.url = url_of("rediss", port)

    def _start_cluster_server(self, name: str) -> SmallServer:
        return self._start_server(
            name, *f"--cluster-enabled yes --tls-cluster yes --cluster-config-file {name}.nodes"
                   f" --cluster-announce-ip {PEER_ADDRESS}"
                   f" --cluster-port {next(unused_ports)}".split())

    def _start_cluster(self) -> None:
        self.primary = self._start_cluster_server("primary")
        self.primary.ask("CLUSTER ADDSLOTSRANGE 0 16383")
        wait_until(lambda: "cluster_state:ok" in self.primary.ask("CLUSTER INFO"))
        self.url = url_of("clusters", self.primary.port)

    def _add_cluster_replica(self) -> None:
        self.replica = self._start_cluster_server("replica")
        primary_id = self.primary.ask("CLUSTER MYID")
        _, bus_port = self.primary.ask("CONFIG GET cluster-port")
        self.replica.ask(f"CLUSTER MEET {PEER_ADDRESS} {self.primary.port} {bus_port}")
        wait_until(lambda: primary_id in self.replica.ask("CLUSTER NODES"))

        self.replica.ask(f"CLUSTER REPLICATE {primary_id}")
        self._wait_for_replication()
        wait_until(lambda: self.primary.ask(f"CLUSTER REPLICAS {primary_id}"))
        self.url = url_of("clusters", self.primary.port, self.replica.port)

    def _add_replica(self) -> None:
        self.replica = self._start_server("replica", "--replicaof", PEER_ADDRESS,
                                          str(self.primary.port))
        self._wait_for_replication()

    def _wait_for_replication(self) -> None:
        wait_until(lambda: "master_link_status:up" in self.replica.ask("INFO replication"))

    def _start_sentinels(self, count: int) -> list[SmallServer]:
        sentinels = []
        for name in (f"sentinel{number}" for number in range(count)):
            Path(f"{name}.conf").write_text(SENTINEL.format(
                address=PEER_ADDRESS, port=self.primary.port, quorum=count // 2 + 1))
            sentinel = SmallServer(name, OWN_ADDRESS, next(unused_ports),
                                   [f"{name}.conf", "--sentinel"])
            self.services.append(sentinel.process)
            sentinels.append(sentinel)

        self.url = url_of("sentinels", *(sentinel.port for sentinel in sentinels)) + "/small"
        return sentinels

    def _start_small_sentinels(self) -> None:
        sentinels = self._start_sentinels(SMALL_SENTINELS)
        self.small_servers += sentinels
        wait_until(lambda: all(map(can_fail_over, sentinels)))


def can_fail_over(sentinel: SmallServer) -> bool:
    """Does this Sentinel know the other Sentinels, and a replica that is ready?"""
    others = sentinel.ask("SENTINEL SENTINELS small")
    replicas = [dict(zip(fields[::2], fields[1::2]))
                for fields in sentinel.ask("SENTINEL REPLICAS small")]
    has_replica = any(replica["master-link-status"] == "ok" for replica in replicas)
    return has_replica and len(others) == SMALL_SENTINELS - 1


def url_of(scheme: str, *ports: int) -> str:
    return f"{scheme}://" + ",".join(f"{PEER_ADDRESS}:{port}" for port in ports)
