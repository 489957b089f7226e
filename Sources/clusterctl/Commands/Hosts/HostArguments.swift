import APIClient
import Model
import Platform
import Provisioning
import SSH

/// The options of the commands that work on hosts through ssh.
enum HostArguments {
    static let hosts = Syntax.Positional(
        "HOST", "[USER@]HOST[:PORT], as for ssh. The user is root or may use sudo", .many)

    static let repository: [Syntax.Option] = [
        .value("repository", "URL", "Install from this apt repository, which 'make repository' has written"),
        .value("repository-key", "FILE", "Public key of the repository, martlet.gpg in its directory"),
    ]

    static let software =
        [
            Syntax.Option.repeated(
                "package", "FILE", "Install this Debian package or .tar.gz archive. Give one for each architecture")
        ] + repository

    static let joining =
        software + [
            .value(
                "network", "CIDR", "Range of the addresses at which nodes reach each other (default: a private one)"),
            .flag(
                "ignore-checks",
                "Continue even if ports between the hosts are closed, or other checks of the daemon fail"
            ),
        ]

    static let maintenance: [Syntax.Option] = [
        .value("ssh-user", "USER", "User for ssh (default: the one that added the node, or your ssh default)"),
        .value("timeout", "DURATION", "How long to wait for each step on a node (default 10m)"),
    ]

    static func addresses(_ arguments: Arguments) throws(UsageError) -> [SSHHost] {
        var hosts: [SSHHost] = []
        for text in arguments.positionals {
            guard !text.hasSuffix(".deb"), !text.hasSuffix(".tar.gz") else {
                throw arguments.usage("\(text) is a package, not a host. Each package needs its own --package")
            }
            guard let host = SSHHost(text), host.socket == nil else {
                throw arguments.usage("HOST must be [USER@]HOST[:PORT], not '\(text)'")
            }
            guard !hosts.contains(where: { ($0.name, $0.port) == (host.name, host.port) }) else {
                throw arguments.usage("\(host.name) is named twice")
            }
            hosts.append(host)
        }
        return hosts
    }

    static func repository(_ arguments: Arguments) throws -> AptRepository? {
        switch (arguments.value("repository"), arguments.value("repository-key")) {
        case (nil, nil): nil
        case (let url?, let key?): try AptRepository(url: url, keyPath: key)
        default: throw arguments.usage("--repository and --repository-key must be used together")
        }
    }

    static func software(_ arguments: Arguments) throws -> Software {
        guard ["package", "repository", "image"].count(where: arguments.flag) <= 1 else {
            throw arguments.usage("only one of --package, --repository and --image can be used")
        }
        if let url = arguments.value("image") { return .image(url: url) }
        if let repository = try repository(arguments) { return .repository(repository) }
        return arguments.flag("package")
            ? .files(try arguments.values("package").map(PackageFile.init(path:))) : .onHost
    }

    static func provisioner(_ arguments: Arguments, in session: Session) throws -> Provisioner {
        var provisioner = Provisioner(ssh: try .standard(), progress: progress(session), time: SystemTime())
        provisioner.software = try software(arguments)
        provisioner.ignoresChecks = arguments.flag("ignore-checks")
        if let text = arguments.value("network") {
            guard let network = IPv4Prefix(text) else {
                throw arguments.invalid("network", text, "a range such as 10.0.0.0/24")
            }
            provisioner.addresses = AddressChoice(network: network)
        }
        return provisioner
    }

    static func maintenance(_ arguments: Arguments, in session: Session) throws -> Maintenance {
        var maintenance = Maintenance(
            cluster: session.engine, ssh: try .standard(), progress: progress(session), time: SystemTime())
        maintenance.user = arguments.value("ssh-user")
        if let timeout = try arguments.nanoseconds("timeout") { maintenance.timeout = .nanoseconds(timeout) }
        return maintenance
    }

    /// The nodes that the command line names; all if it names none.
    static func nodes(_ arguments: Arguments, in session: Session) async throws -> [Node] {
        guard !arguments.positionals.isEmpty else { return try await session.engine.nodes() }
        var nodes: [Node] = []
        for name in arguments.positionals {
            let node = try await NodeInspect.load(name, session).value
            if !nodes.contains(where: { $0.id == node.id }) { nodes.append(node) }
        }
        return nodes
    }

    /// `3 nodes, 1 manager`
    static func summary(of nodes: [Node]) -> String {
        nodes.count.of("node") + ", " + nodes.count { $0.managerStatus != nil }.of("manager")
    }

    private static func progress(_ session: Session) -> HostProgress {
        HostProgress(session.console.progress()) { [console = session.console] in console.warn($0) }
    }
}
