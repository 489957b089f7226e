import DockerAPI
import Model
import Platform
import TestSupport
import Testing

@testable import Dispatcher

struct LogOrderTests {
    /// Agents with a window of one batch send as soon as they may, in a random order.
    @Test(arguments: 0..<50 as Range<UInt64>) func linesOfAllTasksArriveSortedAndNoAgentIsStuck(seed: UInt64) {
        var random = Seeded(seed)
        var order = LogOrder()
        var unsent: [String: [[LogEntry]]] = [:]
        for node in ["a", "b", "c"] {
            order.open(node)
            unsent[node] = (0..<3).flatMap { task in
                let times = (0..<Int.random(in: 0..<40, using: &random)).map { _ in
                    Int64.random(in: 0..<100, using: &random)
                }.sorted()
                let lines = times.map {
                    LogEntry(
                        timestamp: Timestamp(seconds: $0), stream: .stdout, taskID: "\(task)", nodeID: node, bytes: [])
                }
                return stride(from: 0, to: lines.count, by: 7).map { Array(lines[$0...].prefix(7)) }
            }.sorted { $0[0].timestamp < $1[0].timestamp }
        }
        let all = unsent.values.joined().joined().map(\.timestamp).sorted()
        var (arrived, mayGoOn) = ([Timestamp](), ["a", "b", "c"])
        while !mayGoOn.isEmpty {
            let node = mayGoOn.remove(at: .random(in: mayGoOn.indices, using: &random))
            let batch = unsent[node]?.isEmpty == false ? unsent[node]?.removeFirst() : nil
            for piece in batch.map({ order.add(.init(entries: $0, subscription: node, size: 1)) }) ?? order.close(node)
            {
                arrived += piece.entries.map(\.timestamp)
                if let id = piece.subscription { mayGoOn.append(id) }
            }
        }
        #expect(arrived == all)
    }
}
