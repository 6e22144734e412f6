"""The features that a seed draws, as lines of zoo.cfg."""
from pathlib import Path

# t4400-life.sh makes these files in the working directory.
AUTHORITY = Path("tls/ca.pem").resolve()
SERVER_KEY = Path("tls/server.pem").resolve()
CLIENT_KEY = Path("tls/client.pem").resolve()
JAAS_FILE = Path("jaas.conf").resolve()

SUPER_LOGIN = "super:secret"
SUPER_DIGEST = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="
SESSION_SECONDS = 120

# The chance of each feature. A seed that draws none of the first three is "plain".
CHANCES = {
    "TLS": 0.25,        # between servers, and for clients
    "SASL": 0.25,       # required between servers and from clients
    "reconfig": 0.4,
    "observers": 0.4,
    "dataLogDir": 0.4,
    "snapshots": 0.4,   # a member that was away is brought up to date by a snapshot
    "TLS lines": 0.5,   # with TLS: the server lines have only a TLS port
}
FEATURES = ["plain", *CHANCES]


def draw_features(dice):
    features = {name for name, chance in CHANCES.items() if dice.random() < chance}
    if "TLS" not in features:
        features.discard("TLS lines")
    return features if features & {"TLS", "SASL", "reconfig"} else features | {"plain"}


def has_only_tls(server):
    """Apache's leaders add no server without a port in its line, so that port takes TLS, too."""
    features = server.features
    return "TLS lines" in features or ("TLS" in features and "reconfig" not in features)


def server_line(server):
    role = "observer" if server.is_observer else "participant"
    line = f"server.{server.id}=127.0.0.1:{server.ports.quorum}:{server.ports.election}:{role}"
    if "TLS lines" in server.features:
        return f"{line};;127.0.0.1:{server.ports.client}"
    return line if has_only_tls(server) else f"{line};127.0.0.1:{server.ports.client}"


def zoo_cfg(server, members):
    """The configuration of server, as one of members. Without members it serves alone."""
    lines = [
        # The ticks are short and the limits long, so that a slow machine causes no timeouts.
        "tickTime=200",
        "initLimit=75",
        "syncLimit=50",
        f"maxSessionTimeout={SESSION_SECONDS * 1000}",
        f"dataDir={server.data_dir}",
        "4lw.commands.whitelist=*",
        "admin.serverAddress=127.0.0.1",
        f"admin.serverPort={server.ports.admin}",
        "admin.rateLimiterIntervalInMS=0",
        f"DigestAuthenticationProvider.superDigest={SUPER_DIGEST}",
        *client_port_lines(server, members),
    ]
    if "SASL" in server.features:
        lines += ["authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                  "sessionRequireClientSASLAuth=true"]
    if "dataLogDir" in server.features:
        lines += [f"dataLogDir={server.log_dir}"]
    if "snapshots" in server.features:
        lines += ["commitLogCount=3"]
    if members:
        lines += ensemble_lines(server, members)
    return "".join(line + "\n" for line in lines)


def client_port_lines(server, members):
    key = "secureClientPort" if has_only_tls(server) else "clientPort"
    is_in_line = members and "TLS lines" in server.features
    lines = [] if is_in_line else [f"{key}={server.ports.client}", f"{key}Address=127.0.0.1"]
    if "TLS" in server.features:
        lines += [f"client.portUnification={str(not has_only_tls(server)).lower()}",
                  *store_lines("ssl"),
                  # Only Apache's server needs these two.
                  "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
                  "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider"]
    return lines


def ensemble_lines(server, members):
    lines = [server_line(member) for member in members]
    if "reconfig" in server.features:
        lines += ["reconfigEnabled=true", "standaloneEnabled=false"]
    if "TLS" in server.features:
        lines += ["sslQuorum=true", *store_lines("ssl.quorum")]
    if "SASL" in server.features:
        lines += [f"quorum.auth.{key}=true"
                  for key in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")]
    return lines


def store_lines(prefix):
    return [f"{prefix}.keyStore.location={SERVER_KEY}", f"{prefix}.trustStore.location={AUTHORITY}"]


def jvm_flags(features):
    """SERVER_JVMFLAGS. Apache's server 3.9 has DIGEST-MD5 only outside its FIPS mode."""
    if "SASL" not in features:
        return []
    return [f"-Djava.security.auth.login.config={JAAS_FILE}", "-Dzookeeper.fips-mode=false"]
