import ControlAPI
import HTTP
import Model
import Platform

/// One node's answer to a `LogSearch`, read part by part.
///
/// It is `Sendable` without a check, because only one task at a time uses it, and waits for the end of each call.
final class NodeSearch: @unchecked Sendable {
    private enum Limits {
        /// A node sends a part several times a second, also without hits.
        static let silence: Duration = .seconds(10)
        static let partBytes = 8 << 20
    }

    let name: String
    private let clock: any TimeSource
    private var body: HTTPBody.AsyncIterator?
    private var splitter = LineSplitter()
    /// The parts that have arrived and are not decoded yet.
    private var unread: [ArraySlice<UInt8>] = []
    /// The lines of the last part.
    private(set) var lines: [FoundLine] = []
    /// The time before which no further line arrives; nil once the answer has ended.
    private(set) var reached: Timestamp?
    private(set) var counts: [Int] = []
    /// Why the answer is incomplete.
    private(set) var warning: String?

    /// Asks the node, and reads the first part.
    init(_ search: LogSearch, on node: Node, _ api: ClusterAPI) async {
        name = node.description.hostname
        clock = api.clock
        guard let client = api.client(of: node) else {
            warning =
                "\(name) did not respond: it is \(node.status.state == .down ? "down" : "not connected to the leader at the moment")"
            return
        }
        await attempt { [self] in
            let body = HTTPBody(try JSON.encode(search))
            let response = try await client.send(
                HTTPRequest(.post, LogSearch.path, headers: ["Content-Type": "application/json"], body: body))
            guard response.status == .ok else {
                throw HTTPError(.badGateway, "it responds with status \(response.status)")
            }
            self.body = response.body.makeAsyncIterator()
            try await readPart()
        }
    }

    /// Reads the next part.
    func advance() async { await attempt { [self] in try await readPart() } }

    private func attempt(_ step: @escaping @Sendable () async throws -> Void) async {
        do { try await withTimeLimit(Limits.silence, on: clock, step) } catch {
            warning =
                "\(name) did not respond\(reached == nil ? "" : " completely"): \((error as? HTTPError)?.message ?? "\(error)")"
            (lines, reached) = ([], nil)
            body = nil
        }
    }

    private func readPart() async throws {
        while unread.isEmpty {
            guard splitter.rest.count < Limits.partBytes, let piece = try await body?.next() else {
                throw HTTPError(.badGateway, "its response is incomplete")
            }
            unread = splitter.feed(piece)
        }
        var part = try JSON.decode(LogSearch.Part.self, from: Array(unread.removeFirst()))
        for index in part.lines.indices {
            part.lines[index].node = name
            part.lines[index].request?.node = name
        }
        lines = part.lines
        reached = part.reached
        counts = part.counts ?? []
        warning = part.warning.map { "\(name) was not searched completely: \($0)" }
        // The end of the body frees the connection for the next request.
        if reached == nil { _ = try? await body?.next() }
    }
}
