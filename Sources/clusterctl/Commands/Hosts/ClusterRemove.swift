import APIClient
import HTTP
import Model
import Platform
import Provisioning
import SSH

/// Undoes `cluster create`.
enum ClusterRemove: Command {
    static let syntax = Syntax(
        path: ["cluster", "rm"], summary: "Remove the cluster with all its data from its hosts, through ssh",
        options: [
            .flag("keep-package", "Leave Martlet installed and running, without a cluster and without data"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
        ] + HostArguments.maintenance,
        notes: [
            "It lists the volumes first, and asks for confirmation. Host directories, network shares and the backups in their target are not deleted.",
            "If it stops, run it again. The contexts that point to its hosts are removed last.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let maintenance = try HostArguments.maintenance(arguments, in: session)
        let nodes = try await session.engine.nodes()
        try await maintenance.remove(nodes, keepsPackage: arguments.flag("keep-package")) {
            try await showLosses(on: nodes, in: session)
            try await arguments.confirm("Remove the cluster with this data?", in: session)
        }
        session.console.line("The cluster is removed.")
        var contexts = try Contexts.load(session.environment)
        let hosts = Set(nodes.compactMap { $0.spec.labels?[Label.ssh.name] }.map { SSHHost.scheme + $0 })
        let gone = contexts.contexts.filter { hosts.contains($0.value.host) }.keys.sorted()
        guard !gone.isEmpty else { return }
        for name in gone {
            contexts.contexts[name] = nil
            KnownManagers.File(of: name, session.environment)?.remove()
        }
        if gone.contains(where: { $0 == contexts.current }) { contexts.current = nil }
        try contexts.save(session.environment)
    }

    private static func showLosses(on nodes: [Node], in session: Session) async throws {
        let services = try await session.engine.fetch([Service].self, ["services"])
        let volumes = try await VolumeRemoval.list(in: session).filter { !NodeVolume.isFolder($0.name) }
        let names = nodes.map(\.displayName).sorted().joined(separator: ", ")
        session.console.line(
            Terminal.harmless(
                "This deletes all containers, images, secrets, certificates and keys on \(names), with \(services.count) services"
                    + (volumes.isEmpty ? ". There are no volumes" : " and these volumes:")))
        for volume in volumes { session.console.line(Terminal.harmless("  \(volume.text)")) }
    }
}
