import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Proxy
import Store

/// `GET /cluster/routes/logs`: the access logs of all proxies, merged. Each line is a `RequestRecord`, or `{"Warning": TEXT}`.
struct RequestLogs: Sendable {
    private enum Limits {
        static let defaultTail = 100
        static let tail = 10_000
        static let answerBytes = 64 << 20
    }

    /// A node with a proxy, and the position up to which its log was read.
    private struct Source {
        let nodeID: String
        let name: String
        var position: Int?
    }

    private let api: ClusterAPI
    private var query = AccessLog.Query()
    private let follows: Bool

    init(_ api: ClusterAPI, _ request: HTTPRequest) throws {
        let view = try api.view(for: request)
        (self.api, follows) = (api, request.query.flag("follow"))
        query.serviceIDs = try view.serviceIDs(named: request.query.values(of: "service"))
        // Requests without a route, and those of removed services, are for callers who may read all services.
        if query.serviceIDs == nil, view.policy?.allows(.read, .service) == false {
            query.serviceIDs = Set(view.all(Service.self).map(\.id))
        }
        query.host = request.query["host"]?.lowercased()
        query.tail = try request.query.integer("tail") ?? Limits.defaultTail
        guard (0...Limits.tail).contains(query.tail) else {
            throw HTTPError(.badRequest, "'tail' must be from 0 to \(Limits.tail)")
        }
    }

    func response() async throws -> HTTPResponse {
        let sources = try await api.proxyStatus().plan.nodeIDs.sorted().compactMap { id in
            api.snapshot.read(Node.self, id) { Source(nodeID: id, name: $0.description.hostname) }
        }
        let body = HTTPBody.stream { writer in
            let read = try await writeLast(of: sources, to: writer)
            guard follows else { return }
            let turn = Gate(width: 1)
            try await withThrowingDiscardingTaskGroup { group in
                for source in read {
                    group.addTask {
                        try await follow(source) { lines in
                            await turn.enter()
                            defer { turn.leave() }
                            try await writer.write(lines)
                        }
                    }
                }
            }
        }
        return HTTPResponse(.ok, headers: ["Content-Type": "application/x-ndjson"], body: body)
    }

    /// - Returns: the sources that answered.
    private func writeLast(of sources: [Source], to writer: HTTPBodyWriter) async throws -> [Source] {
        var (records, read, lines) = ([RequestRecord](), [Source](), [UInt8]())
        await withTaskGroup(of: (Source, Result<[RequestRecord], any Error>).self) { group in
            for var source in sources {
                group.addTask {
                    do {
                        let response = try await ask(source)
                        source.position = response.headers[AccessLog.Query.positionField].flatMap { Int($0) } ?? 0
                        let lines = try await response.body.collect(upTo: Limits.answerBytes).split(
                            separator: UInt8(ascii: "\n"))
                        return (
                            source,
                            .success(try lines.map { try JSON.decode(RequestRecord.self, from: Array($0)) })
                        )
                    } catch { return (source, .failure(error)) }
                }
            }
            for await (source, result) in group {
                switch result {
                case .success(let own):
                    records = Array((records + own).sorted { $0.time < $1.time }.suffix(query.tail))
                    read.append(source)
                case .failure(let error): lines += Self.warning(source, error)
                }
            }
        }
        for record in records { lines += try JSON.encode(record) + [UInt8(ascii: "\n")] }
        try await writer.write(lines)
        return read
    }

    /// Passes on whole lines until the node's answer ends.
    private func follow(_ source: Source, to write: ([UInt8]) async throws -> Void) async throws {
        var rest: [UInt8] = []
        do {
            for try await piece in try await ask(source).body {
                rest += piece
                guard let end = rest.lastIndex(of: UInt8(ascii: "\n")) else {
                    if rest.count > Limits.answerBytes { throw HTTPError(.badGateway, "its line is too long") }
                    continue
                }
                try await write(Array(rest[...end]))
                rest.removeFirst(end + 1)
            }
        } catch {
            try Task.checkCancellation()
            try await write(Self.warning(source, error))
        }
    }

    private func ask(_ source: Source) async throws -> HTTPResponse {
        guard let client = api.nodeClient?(source.nodeID, source.name) else {
            throw HTTPError(.serviceUnavailable, "it is not connected")
        }
        var query = query
        (query.node, query.position) = (source.name, source.position)
        let response = try await client.send(
            HTTPRequest(
                .post, AccessLog.Query.path, headers: ["Content-Type": "application/json"],
                body: HTTPBody(try JSON.encode(query))))
        guard response.status == .ok else { throw HTTPError(.badGateway, "it responds with status \(response.status)") }
        return response
    }

    private static func warning(_ source: Source, _ error: any Error) -> [UInt8] {
        let text = "the requests on \(source.name) are missing: \((error as? HTTPError)?.message ?? "\(error)")"
        return Array(#"{"Warning":\#(JSON.quoted(text))}\#n"#.utf8)
    }
}
