import APIClient
import HTTP
import Model
import Platform

/// Tasks as a table, shared by `service ps` and `task ls`.
enum TaskListing {
    /// The texts of the tasks' reports, by task ID. It sends no request unless a task has a report command.
    static func reports(of tasks: [Fetched<ClusterTask>], in session: Session) async throws -> [String: String] {
        guard tasks.contains(where: { $0.value.spec.checks?.report != nil }) else { return [:] }
        let all = try await session.engine.fetch([TaskReportSummary].self, ["cluster", "reports"])
        return Dictionary(all.map { ($0.id, Terminal.harmless($0.text)) }) { first, _ in first }
    }

    /// - Parameters:
    ///   - services: as they are now, to tell which tasks are canaries or on standby.
    ///   - reports: by task ID. They get a column if one of the tasks has one.
    static func listing(
        _ tasks: [Fetched<ClusterTask>], nodes all: [Node], now: Timestamp, isTruncated: Bool = true,
        services: [Service], reports: [String: String] = [:]
    ) -> Listing {
        let services = Dictionary(services.map { ($0.id, $0) }) { first, _ in first }
        let (nodes, down) = (all.namesByID, Set(all.filter { $0.status.state == .down }.map(\.id)))
        let statuses = Dictionary(all.map { ($0.id, $0.status) }) { first, _ in first }
        let claims = Dictionary(grouping: tasks.map(\.value).filter(\.claimsLeadership), by: \.serviceID)
        let leaders = Set(claims.values.compactMap { ClusterTask.leader(among: $0) { statuses[$0] }?.id })
        var listing = Listing(
            [
                "ID": "ID", "NAME": "Name", "IMAGE": "Image", "NODE": "Node", "DESIRED STATE": "DesiredState",
                "CURRENT STATE": "CurrentState", "ERROR": "Error", "PORTS": "Ports",
            ],
            rows: sorted(tasks, nodes: nodes).map { task in
                let value = task.value
                let node = value.nodeID.map { nodes[$0] ?? $0 } ?? ""
                let name = value.shortName(nodes: nodes)
                // In a short cell, the start of the error would leave no room for the check's output.
                let why = (isTruncated ? value.healthTrouble : nil) ?? value.trouble
                let image = value.spec.containerSpec?.image ?? ""
                let isOnNode = value.status.state >= .assigned && !value.status.state.isTerminal
                let isUnknown = isOnNode && down.contains(value.nodeID ?? "")
                return .init(
                    cells: [
                        isTruncated ? value.id.shortened : value.id, name,
                        isTruncated ? PinnedImage(image).withoutManifest : image, node,
                        value.desiredState.rawValue.firstUppercased,
                        isUnknown
                            ? "Unknown (node is down)"
                            : state(
                                of: value, in: services[value.serviceID], isLeader: leaders.contains(value.id), now: now
                            ),
                        isTruncated ? Terminal.truncated(why, to: 60) : why,
                        (value.status.portStatus?.ports ?? []).map(\.text).joined(separator: ", "),
                    ],
                    object: task.raw.setting("Name", .string(name)).setting("NodeName", .string(node)), id: value.id)
            })
        guard listing.rows.contains(where: { reports[$0.id] != nil }) else { return listing }
        listing.columns.append(.init(header: "REPORT", field: "Report"))
        listing.rows = listing.rows.map { given in
            var row = given
            let report = reports[row.id] ?? ""
            row.cells.append(isTruncated ? Terminal.truncated(report, to: 80) : report)
            row.object = row.object.setting("Report", .string(report))
            return row
        }
        return listing
    }

    /// `Running 5 seconds ago`, `Running 5 seconds ago (leader, canary)` or `Standby 2 minutes ago`.
    static func state(of task: ClusterTask, in service: Service?, isLeader: Bool = false, now: Timestamp) -> String {
        let isStandby = task.status.state == .running && service?.serves(task) == false
        let word = isStandby ? "Standby" : task.status.state.rawValue.firstUppercased
        let age = DurationText.ago(task.status.timestamp, now: now).firstLowercased
        let isUnready = task.status.state == .running && task.status.failedReadiness != nil
        let notes = [(isLeader, "leader"), (isUnready, "not ready"), (service?.hasCanary(task) == true, "canary")]
            .filter(\.0).map(\.1)
        return "\(word) \(age)" + (notes.isEmpty ? "" : " (\(notes.joined(separator: ", ")))")
    }

    /// Of each slot only the newest task, and any other that still should run or does.
    static func current(_ tasks: [Fetched<ClusterTask>]) -> [Fetched<ClusterTask>] {
        var newest: [String: Fetched<ClusterTask>] = [:]
        for task in tasks {
            if let known = newest[task.value.place], known.value.createdAt >= task.value.createdAt { continue }
            newest[task.value.place] = task
        }
        return tasks.filter { task in
            newest[task.value.place]?.value.id == task.value.id || !task.value.status.state.isTerminal
        }
    }

    /// By service, slot and node; within one place the newest first.
    private static func sorted(_ tasks: [Fetched<ClusterTask>], nodes: [String: String]) -> [Fetched<ClusterTask>] {
        func key(_ task: ClusterTask) -> (String, Int, String) {
            (task.serviceName, task.slot ?? 0, task.slot == nil ? task.nodeID.map { nodes[$0] ?? $0 } ?? "" : "")
        }
        return tasks.sorted { left, right in
            let (one, other) = (key(left.value), key(right.value))
            return one == other ? left.value.createdAt > right.value.createdAt : one < other
        }
    }
}

extension Service {
    /// Whether the task tries a version that is not promoted yet.
    fileprivate func hasCanary(_ task: ClusterTask) -> Bool {
        let canaries = spec.labels?[Label.canary.name].flatMap { Int($0) } ?? 0
        return canaries > 0 && updateStatus != nil && updateStatus?.completedAt == nil
            && promotedVersion != specVersion && task.specVersion == specVersion
    }
}
