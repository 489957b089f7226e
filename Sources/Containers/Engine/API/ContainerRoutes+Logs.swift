import DockerAPI
import HTTP
import Platform

extension ContainerRoutes {
    func logs(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        let query = request.query
        guard record.specification.logSettings.driver != .none else {
            throw HTTPError(.notImplemented, "configured logging driver does not support reading")
        }
        guard query.flag("stdout") || query.flag("stderr") else {
            throw HTTPError(.badRequest, "Bad parameters: you must choose at least one stream")
        }
        let options = LogOptions(
            stdout: query.flag("stdout"), stderr: query.flag("stderr"), follow: query.flag("follow"),
            tail: query["tail"].flatMap { Int($0) }.flatMap { $0 < 0 ? nil : $0 },
            since: try Self.instant(request, "since"), until: try Self.instant(request, "until"))
        let isRaw = record.specification.hasTerminal
        let writer = LogWriter(
            isFramed: !isRaw, hasTimestamps: query.flag("timestamps"),
            details: query.flag("details") ? LogSource.details(of: record) : nil)
        let (engine, id, run) = (engine, record.id, record.isAlive ? record.process : nil)
        let isMultiplexed = !isRaw && Self.knowsMultiplexed(request.captures["version"])
        return HTTPResponse(
            headers: ["Content-Type": isMultiplexed ? RawStreamFrame.contentType : RawStreamFrame.rawContentType],
            body: .stream { [start = writer] body in
                var writer = start
                var cursor = engine.logReader(id).cursor(options) { await engine.hasEnded(run, of: id) }
                while let lines = try await cursor.next() { try await body.write(writer.bytes(lines)) }
            })
    }

    private static func instant(_ request: HTTPRequest, _ name: String) throws -> Timestamp? {
        let text = request.query[name]
        if let instant = LogTime.parse(text) { return instant }
        guard LogTime.isAbsent(text) else {
            throw HTTPError(.badRequest, "invalid value for \"\(name)\": \(text?.prefix(80) ?? "") is not a time")
        }
        return nil
    }
}

/// Writes lines of a log as the Engine API sends them.
struct LogWriter: Sendable {
    let isFramed: Bool
    let hasTimestamps: Bool
    /// The container's labels and variables that its log options name, before each line; nil for none, not even a space.
    let details: String?
    /// The streams whose last line goes on: what follows gets no second timestamp.
    private var unfinished: Set<LogStream> = []

    init(isFramed: Bool, hasTimestamps: Bool, details: String? = nil) {
        self.isFramed = isFramed
        self.hasTimestamps = hasTimestamps
        self.details = details
    }

    mutating func bytes(_ lines: [ContainerLogLine]) -> [UInt8] {
        var result: [UInt8] = []
        for line in lines {
            var text: [UInt8] = []
            if !unfinished.contains(line.stream) {
                if hasTimestamps { text += Array("\(line.timestamp.fixedWidth) ".utf8) }
                if let details { text += Array("\(details) ".utf8) }
            }
            text += line.bytes
            if line.isPartial {
                unfinished.insert(line.stream)
            } else {
                unfinished.remove(line.stream)
                text.append(UInt8(ascii: "\n"))
            }
            if isFramed { RawStreamFrame.appendHeader(line.stream, length: text.count, to: &result) }
            result += text
        }
        return result
    }
}
