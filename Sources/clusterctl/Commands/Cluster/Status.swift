import APIClient
import HTTP
import Model
import Platform
import RouteLabels

/// The cluster on one screen.
enum Status: Command {
    static let syntax = Syntax(
        path: ["status"], summary: "Show managers, nodes and services at a glance",
        notes: [
            "The output ends with the alerts that 'clusterctl alert ls' lists.",
            "On a worker, and while the cluster has no leader, it shows what this node knows.",
        ],
        examples: [.init("clusterctl --host ssh://admin@host1 status", "Check a cluster from another machine")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let info = try await session.engine.fetch(Fetched<SystemInfo>.self, ["info"])
        guard info.value.swarm.controlAvailable else {
            if case .table = session.format { return session.console.write(local(info.value)) }
            return try session.show([info.raw])
        }
        let nodes: [Fetched<Node>]
        do {
            nodes = try await session.engine.fetch([Fetched<Node>].self, ["nodes"])
        } catch let error as EngineError where error.isWithoutLeader {
            // The knowledge of this node is all there is, and it matters most now.
            if case .table = session.format { session.console.write(local(info.value)) }
            throw error
        } catch let error as EngineError where error.status == 403 {
            nodes = []
        }
        let services = try await session.engine.fetch(
            [Fetched<Service>].self, ["services"], query: [("status", "true")])
        let alerts = try await session.alerts()
        guard case .table = session.format else {
            let all = JSONValue.object([
                "Info": info.raw, "Nodes": .array(nodes.map(\.raw)), "Services": .array(services.map(\.raw)),
                "Alerts": .array(alerts.map(\.raw)),
            ])
            if case .template = session.format {
                return try session.show([all])
            }
            return session.console.line(all.pretty)
        }
        let routes = services.contains { RouteSet.mayBeIn($0.value.spec) } ? try? await session.routes().value : nil
        let backups = nodes.isEmpty ? nil : try? await session.backups()
        session.console.write(
            text(
                info.value, nodes.map(\.value), services.map(\.value), alerts.map(\.value), routes: routes,
                backups: backups, placement: nodes.count > 1 ? await placementRows(session) : []))
    }

    /// What `capacity` warns of, and the offer of automatic moves. Empty for a token that may not read them.
    private static func placementRows(_ session: Session) async -> [[String]] {
        guard
            let report = try? await session.engine.fetch(CapacityReport.self, Capacity.path, query: [("brief", "true")])
        else { return [] }
        var rows = report.warnings.map { ["capacity", Terminal.harmless($0)] }
        if let rebalance = try? await session.engine.fetch(Rebalance.self, ["cluster", "rebalance"]),
            !rebalance.isAutomatic,
            rebalance.isChosen != true
        {
            rows.append([
                "rebalance",
                "tasks can leave overloaded nodes automatically. Choose with 'clusterctl rebalance --auto on' or '--auto off'",
            ])
        }
        return rows
    }

    private static func text(
        _ info: SystemInfo, _ nodes: [Node], _ services: [Service], _ alerts: [Alert], routes: RouteListing?,
        backups: BackupListing?, placement: [[String]]
    ) -> String {
        let managers = nodes.filter { $0.managerStatus != nil }
        let reachable = managers.count { $0.managerStatus?.reachability == .reachable }
        let leader = managers.first { $0.managerStatus?.leader == true }
        let ready = nodes.count { $0.status.state == .ready }
        var rows = [
            ["cluster", info.swarm.cluster?.id ?? ""],
            ["managers", "\(reachable) of \(managers.count) reachable, leader: \(leader?.displayName ?? "none")"],
            ["nodes", "\(ready) of \(nodes.count) ready"],
        ]
        // The daemon leaves these out for a token that may not read all nodes. Its counts would describe a cluster without a leader.
        if info.id.isEmpty, info.swarm.nodes == nil {
            rows = [["nodes", "the token may read \(nodes.isEmpty ? "none" : "\(nodes.count)") of them"]]
        }
        rows += ServiceOverview(services).rows
        if let all = routes?.routes, !all.isEmpty {
            let served = all.count {
                $0.problem == nil && ($0.redirect != nil || $0.isAsleep == true || !$0.tasks.isEmpty)
            }
            let waking = all.count { $0.problem == nil && $0.redirect == nil && $0.isWaking == true }
            rows.append(["routes", "\(served) of \(all.count) served" + (waking == 0 ? "" : ", \(waking) waking")])
        }
        if let count = backups?.unsavedPlaces {
            rows.append([
                "backups",
                "none, so a disk failure loses the data in \(count.of("location"))",
            ])
        } else if let backups, backups.settings != nil {
            let last = backups.backups.last { $0.phase == .done && $0.failures.isEmpty && $0.only == nil }.map {
                "\(Timestamp(seconds: $0.createdAt.seconds))"
            }
            rows.append(["backups", "last: \(last ?? "none"), next: \(backups.nextAt.map { "\($0)" } ?? "none")"])
            if backups.settings?.hasWeeklyDrills == nil {
                rows.append(["drills", BackupSettings.drillQuestion])
            }
        }
        if let archives = backups?.archives {
            let current = "\(archives.count { $0.state == .ok }) of \(archives.count) current"
            rows.append(["archives", current + (archives.compactMap(\.warning).first.map { ", but \($0)" } ?? "")])
        }
        rows += placement
        if !info.swarm.error.isEmpty { rows.append(["error", info.swarm.error]) }
        var text = FieldList.text(rows)
        let nodeRows = nodes.sorted { $0.displayName < $1.displayName }.map { node in
            [
                node.id + (node.id == info.swarm.nodeID ? " *" : ""), node.displayName, node.status.state.rawValue,
                node.spec.availability.rawValue, node.roleText, node.status.address ?? "",
                [node.status.message, node.status.state == .down ? node.problem : node.conditionsText].compactMap { $0 }
                    .joined(separator: "; "),
            ]
        }
        if !nodes.isEmpty {
            text += "\n" + table(["ID", "NODE", "STATE", "AVAILABILITY", "ROLE", "ADDRESS", "MESSAGE"], nodeRows)
        }
        if !services.isEmpty {
            let rows = services.sorted { ($0.name ?? "") < ($1.name ?? "") }.map { service in
                [service.name ?? "", service.modeText, service.replicasText, service.spec.imageText, service.portsText]
            }
            text += "\n" + table(["SERVICE", "MODE", "REPLICAS", "IMAGE", "PORTS"], rows)
        }
        // This node reports some of its warnings to the managers as well.
        let own = nodes.first { $0.id == info.swarm.nodeID && $0.status.state != .down }
        let reported = (own?.reportedProblems ?? []).joined(separator: "\n")
        let lines =
            (warnings(info).filter { !reported.contains($0) } + [nodes.upgradeWarning].compactMap(\.self)).map {
                "Warning: \($0)"
            }
            + alerts.map(line)
        if !lines.isEmpty { text += "\n" + lines.map { Terminal.harmless($0) + "\n" }.joined() }
        return text
    }

    private static func line(of alert: Alert) -> String {
        "\(alert.severity == .critical ? "Critical" : "Warning"): \(alert.text)"
            + (alert.silencedUntil.map { " (silenced until \($0))" } ?? "")
    }

    /// Warnings of this node, as Docker's command shows them.
    private static func warnings(_ info: SystemInfo) -> [String] {
        (info.warnings ?? []).map { Terminal.harmless(String($0.after(bytes: "WARNING: ") ?? $0[...])) }
    }

    private static func table(_ headings: [String], _ rows: [[String]]) -> String {
        var table = Table(headings)
        for row in rows { table.add(row) }
        return table.render()
    }

    private static func local(_ info: SystemInfo) -> String {
        // As 'node ls' shows it on a manager. Outside of a cluster there is only the engine's.
        let id = info.swarm.nodeID.isEmpty ? info.id : info.swarm.nodeID
        var rows = [["node", "\(info.name) (\(id))"], ["cluster", info.swarm.localNodeState.rawValue]]
        if info.swarm.localNodeState == .active {
            rows.append(["role", info.swarm.controlAvailable ? "manager" : "worker"])
        }
        if let managers = info.swarm.remoteManagers, !managers.isEmpty {
            rows.append(["managers", managers.map(\.address).sorted().joined(separator: ", ")])
        }
        if !info.swarm.error.isEmpty { rows.append(["error", info.swarm.error]) }
        rows.append(["containers", "\(info.containersRunning) running, \(info.containers) total"])
        var text = FieldList.text(rows)
        let warnings = warnings(info)
        if !warnings.isEmpty { text += "\n" + warnings.map { "Warning: \($0)\n" }.joined() }
        if info.swarm.localNodeState == .inactive {
            text +=
                "\nRun 'clusterctl init' to create a cluster or 'clusterctl join --token TOKEN HOST:PORT' to join one.\n"
        }
        return text
    }
}
