import APIClient
import Doctor
import Glibc
import HTTP
import Model
import Platform

/// Checks nodes and the paths between them.
enum Doctor: Command {
    static let syntax = Syntax(
        path: ["doctor"], summary: "Check nodes and the network between them, and say what to do about each problem",
        positionals: [
            .init("NODE", "Node name, ID or ID prefix; self is the node you are connected to (default: all)", .any)
        ],
        options: [.value("report", "FILE", "Also write a .tar.gz archive for a bug report, without secrets")],
        notes: [
            "It checks ports and MTU between all nodes, firewalls, each node's network, DNS, clocks, disks and "
                + "helper programs. The exit status is 1 if it finds an error, and 0 if it finds only warnings.",
            "On a worker, outside of a cluster, and while there is no leader, it checks the node you are connected to.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let progress = session.console.isInteractive ? session.console.progress() : nil
        progress?.show(["checking nodes and the paths between them"])
        let examination = try await examine(arguments, in: session)
        progress?.clear()
        let findings = Finding.Check.allCases.flatMap { check in examination.findings.filter { $0.check == check } }
        if case .table = session.format {
            session.console.write(await openPorts(of: examination, in: session))
            session.console.write(text(findings, nodes: examination.examined.count))
        } else {
            try session.show(findings.map(JSONValue.init(encoding:)))
        }
        if let path = arguments.value("report") {
            try await write(BugReport.files(of: examination, engine: session.engine), to: path)
            session.console.warn(
                "Wrote \(path). It has the names and addresses of nodes and services, and the daemons' logs.")
        }
        if findings.contains(where: { $0.severity == .error }) { throw ProgramExit(status: Failure.Exit.failed) }
    }

    private static func examine(_ arguments: Arguments, in session: Session) async throws -> Examination {
        let swarm = try await session.engine.fetch(SystemInfo.self, ["info"]).swarm
        let isAboutOthers = arguments.positionals.contains { $0 != "self" }
        if swarm.controlAvailable || isAboutOthers {
            do {
                let nodes = try await HostArguments.nodes(arguments, in: session)
                let ids = Set(nodes.map(\.id))
                let others = try await session.engine.nodes().filter { !ids.contains($0.id) }
                var examination = try await Examination(
                    of: nodes, beside: others, engine: session.engine, time: SystemTime())
                if let proxy = try? await session.engine.fetch(ProxyDetail.self, ["cluster", "proxy"]) {
                    await examination.checkProxyPorts(proxy.settings.listeners.ports, on: proxy.nodes)
                }
                return examination
            } catch let error as EngineError where error.isWithoutLeader && !isAboutOthers {
                session.console.warn("Warning: the cluster has no leader, so only this node is checked")
            }
        }
        return try await Examination(ofOwnNode: swarm, engine: session.engine, time: SystemTime())
    }

    /// What each node with public addresses has open there.
    private static func openPorts(of examination: Examination, in session: Session) async -> String {
        let reports = examination.examined.map(\.report).filter { $0.publicAddresses != nil }
        guard !reports.isEmpty else { return "" }
        var services: [String: String] = [:]
        for service in (try? await session.engine.fetch([Service].self, ["services"])) ?? [] {
            for port in service.endpoint.ports ?? [] {
                services["\(port.publishedPort ?? 0)/\((port.transport ?? .tcp).rawValue)"] =
                    "the service \(service.name ?? "")"
            }
        }
        return reports.map { report in
            let rows = report.openPorts?.map {
                ["    " + $0.port, services[$0.port] ?? $0.owner].map(Terminal.harmless)
            }
            let addresses = (report.publicAddresses ?? []).joined(separator: ", ")
            return Terminal.harmless("Open on \(report.name) (\(addresses)), unless a firewall blocks it:") + "\n"
                + (rows.map(FieldList.text) ?? "    not known. Install the package iproute2 there\n") + "\n"
        }.joined()
    }

    private static func text(_ findings: [Finding], nodes: Int) -> String {
        let blocks = findings.map {
            "\($0.severity.rawValue.firstUppercased) on \(Terminal.harmlessLines($0.text))\n\n"
        }
        let errors = findings.count { $0.severity == .error }
        let result =
            findings.isEmpty ? "no problems" : "\(errors.of("error")), \((findings.count - errors).of("warning"))"
        return blocks.joined() + "Checked \(nodes.of("node")): \(result).\n"
    }

    private static func write(_ files: [String: String], to path: String) async throws {
        let folder = "/tmp/clusterctl-\(Identifier.random())"
        defer { try? removeTree(folder) }
        do {
            try Files.createDirectories(folder + "/martlet-report", mode: 0o700)
            for (name, text) in files { try Files.write("\(folder)/martlet-report/\(name)", Array(text.utf8)) }
            let archive = try await TarProcess.pack(["-z", "-C", folder, "martlet-report"]).collect(upTo: 1 << 30)
            try Files.replace(path, with: archive, mode: 0o600)
        } catch let error as SystemError { throw Failure("cannot write \(path): \(error.reason)") }
    }
}
