internal import Engine
internal import Glibc
public import Model
internal import Platform
public import Proxy

/// Measures a node and its tasks once a minute and keeps a day of that in memory. It needs no manager.
public actor UsageRecorder {
    private let engine: NodeEngine
    private var archive = UsageArchive(nodeID: "")

    init(engine: NodeEngine) { self.engine = engine }

    /// This node's part of the answer to a query.
    public func series(for query: UsageHistory.Query) -> [UsageHistory.Series] { archive.series(for: query) }

    /// Records until it is cancelled, beginning with an empty archive.
    public func run(_ worker: Worker, _ proxy: NodeProxy) async {
        let time = worker.loop.time
        archive = UsageArchive(nodeID: worker.nodeID)
        await ControlLoop(to: "record usage", on: time).run {
            let readings =
                await ofTasks(worker) + ofRoutes(proxy, nodeID: worker.nodeID) + [
                    (worker.nodeID, ofHost(worker.nodeID))
                ]
            // The minute that has just ended, also if this wakes a little early or late.
            let minute = (time.wall.seconds - 30) / 60
            archive.add(Dictionary(readings) { first, _ in first }, minute: Int(minute), at: time.monotonic)
            return Timestamp(seconds: (minute + 2) * 60) - time.wall
        }
    }

    private func ofTasks(_ worker: Worker) async -> [(String, UsageArchive.Reading)] {
        let tasks = await worker.measuredTasks
        let consumption = await engine.containers.consumption(of: tasks.map(\.containerID))
        let traffic = await engine.containers.traffic(of: tasks.filter { !$0.isMember }.map(\.containerID))
        return tasks.map { task in
            (
                task.id,
                .init(
                    subject: task.serviceID,
                    values: Self.values(consumption[task.containerID], traffic[task.containerID]))
            )
        }
    }

    /// The requests of a route count for its service, and for the node whose proxy served them.
    private func ofRoutes(_ proxy: NodeProxy, nodeID: String) async -> [(String, UsageArchive.Reading)] {
        await proxy.requestTotals.flatMap { route in
            [route.serviceID, nodeID].map { subject in
                let values: [UsageHistory.Figure: Double] = [
                    .requests: Double(route.count.requests), .errors: Double(route.count.errors),
                ]
                return ("\(subject) \(route.id)", .init(subject: subject, values: values))
            }
        }
    }

    private func ofHost(_ nodeID: String) async -> UsageArchive.Reading {
        var values = await Self.values(engine.containers.hostConsumption(), engine.containers.hostTraffic())
        values[.diskBytes] = try? await runOnThread(named: "disk-space") {
            [directory = engine.configuration.dataDirectory] in
            var disk = statvfs()
            return statvfs(directory, &disk) == 0 ? Double(disk.f_blocks &- disk.f_bfree) * Double(disk.f_frsize) : nil
        }
        return .init(subject: nodeID, values: values)
    }

    private static func values(_ consumption: Consumption?, _ traffic: NetworkTraffic?) -> [UsageHistory.Figure: Double]
    {
        var values: [UsageHistory.Figure: Double] = [:]
        if let consumption {
            (values[.nanoCPUs], values[.memoryBytes]) = (Double(consumption.processorTime), Double(consumption.memory))
        }
        if let traffic {
            (values[.receivedBytes], values[.sentBytes]) = (Double(traffic.received), Double(traffic.sent))
        }
        return values
    }
}
