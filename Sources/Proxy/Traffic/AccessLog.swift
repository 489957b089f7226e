import Glibc
public import HTTP
public import Model
public import Platform

/// The file to which `LogWriter` appends a line of HAProxy for each request, and the file before it.
public struct AccessLog: Sendable {
    /// What the leader asks a node for. The answer has one `RequestRecord` on each line.
    public struct Query: Codable, Sendable {
        public static let path = "/proxy/log"
        /// The header that tells the position from which to follow the log after the last lines.
        public static let positionField = "X-Martlet-Position"

        /// The name that records get for this node.
        public var node = ""
        /// Nil for all requests, also those without a route.
        public var serviceIDs: Set<String>?
        public var host: String?
        /// How many of the last lines to send.
        public var tail = 0
        /// Sends the lines from this position on as they come, instead.
        public var position: Int?

        public init() {}

        fileprivate func admits(_ record: RequestRecord) -> Bool {
            serviceIDs?.contains(record.serviceID) ?? true && (host == nil || record.host == host)
        }
    }

    private enum Limits {
        /// About 120,000 requests.
        static let fileBytes = 16 << 20
        static let readBytes = 1 << 20
        static let poll: Duration = .milliseconds(200)
    }

    /// The causes of the proxy's own errors, by status and by HAProxy's termination state.
    private static let causes = [
        "502/PH": "the response is not valid HTTP, or has more than 1,000 headers or 59 KB of them",
        "502/SH": "the task closed the connection without a response", "503/SC": "no task accepted the connection",
        "503/sC": "no task accepted the connection in time", "504/sH": "the task did not respond in time",
        reset: "the task closed the connection without a valid response, and the request was reset",
    ]
    /// The status and termination state of a request that `unanswered.lua` has ended.
    private static let reset = "-1/PD"

    let path: String

    /// The file with the position up to which the lines are in the node's kept logs.
    var bookmarkPath: String { path + ".kept" }
    private var formerPath: String { path + ".1" }

    /// Makes the file if it is missing; false if that fails.
    func create() -> Bool { (try? Files.append(path, [], mode: 0o600)) != nil }

    /// Removes its files.
    public func remove() { for file in [path, formerPath, bookmarkPath] { try? Files.unlink(file) } }

    /// Overwrites the requests to some services with spaces, so that the positions of readers stay right. It blocks.
    public func erase(services: Set<String>) throws(SystemError) {
        for file in [path, formerPath] where !services.isEmpty && Files.exists(file) {
            let descriptor = try Files.open(file, O_WRONLY)
            var bytes = Self.read(file, from: 0, upTo: 2 * Limits.fileBytes)
            let erased = Self.wholeLines(bytes).split(separator: UInt8(ascii: "\n")).filter { line in
                let names = AccessLogTail.Line(line)?.route.split(byte: ":") ?? []
                return names.count > 1 && services.contains(String(names[1]))
            }.map(\.indices)
            guard !erased.isEmpty else { continue }
            for range in erased {
                bytes.replaceSubrange(range, with: repeatElement(UInt8(ascii: " "), count: range.count))
            }
            try Files.write(descriptor.rawValue, bytes, file)
        }
    }

    /// The writer keeps its descriptor, so the file is copied and emptied. Lines of the microseconds between the two steps are lost. It blocks.
    ///
    /// - Returns: the bytes that were behind `position`; nil if the file is not full.
    func rotateIfFull(readUpTo position: Int) -> ArraySlice<UInt8>? {
        guard let size = try? Files.size(path), size > Limits.fileBytes else { return nil }
        // It grows without a limit while no daemon runs.
        let start = max(0, size - 2 * Limits.fileBytes)
        let bytes = Self.read(path, from: start, upTo: .max)
        try? Files.write(formerPath, bytes, mode: 0o600)
        let rest = Self.read(path, from: start + bytes.count, upTo: .max)
        truncate(path, 0)
        try? Files.append(formerPath, rest)
        return bytes.dropFirst(max(0, position - start)) + rest.dropFirst(max(0, position - start - bytes.count))
    }

    /// Answers a `Query`.
    public func respond(to request: HTTPRequest, time: any TimeSource) async throws -> HTTPResponse {
        let query = try await request.decode(Query.self)
        guard let start = query.position else {
            let (lines, end) = try await runOnThread(named: "access-log") { try last(query) }
            return HTTPResponse(.ok, headers: [Query.positionField: "\(end)"], body: HTTPBody(lines))
        }
        let body = HTTPBody.stream { writer in
            var position = max(0, start)
            while true {
                let (lines, next) = try await runOnThread(named: "access-log") { [position] in
                    try following(query, from: position)
                }
                if !lines.isEmpty { try await writer.write(lines) }
                if next == position { try await time.pause(for: Limits.poll) }
                position = next
            }
        }
        return HTTPResponse(.ok, body: body)
    }

    private func last(_ query: Query) throws -> (lines: [UInt8], end: Int) {
        let start = max(0, ((try? Files.size(path)) ?? 0) - 2 * Limits.fileBytes)
        let present = Self.wholeLines(Self.read(path, from: start, upTo: .max))
        var records = Self.last(query.tail, of: present, query)
        if records.count < query.tail {
            let former = Self.read(formerPath, from: 0, upTo: .max)
            records = Self.last(query.tail - records.count, of: former[...], query) + records
        }
        return (try Self.encode(records), start + present.count)
    }

    private func following(_ query: Query, from position: Int) throws -> (lines: [UInt8], next: Int) {
        let wasRotated = ((try? Files.size(path)) ?? 0) < position
        let bytes = Self.read(
            wasRotated ? formerPath : path, from: position, upTo: wasRotated ? .max : Limits.readBytes)
        let records = Self.last(.max, of: Self.wholeLines(bytes), query)
        return (try Self.encode(records), wasRotated ? 0 : position + Self.advance(over: bytes))
    }

    /// How far a reader of these bytes moves on. It waits for the rest of a line, unless the part is too long to be one of HAProxy's.
    static func advance(over bytes: [UInt8]) -> Int {
        let lines = wholeLines(bytes)
        return lines.isEmpty && bytes.count >= Limits.readBytes ? bytes.count : lines.count
    }

    static func read(_ path: String, from offset: Int, upTo limit: Int) -> [UInt8] {
        guard let file = try? Files.open(path, O_RDONLY), lseek(file.rawValue, offset, SEEK_SET) == offset else {
            return []
        }
        var bytes: [UInt8] = []
        while bytes.count < limit, let piece = try? Files.read(file.rawValue, upTo: Limits.readBytes), !piece.isEmpty {
            bytes += piece
        }
        return bytes
    }

    static func wholeLines(_ bytes: [UInt8]) -> ArraySlice<UInt8> {
        bytes.lastIndex(of: UInt8(ascii: "\n")).map { bytes[...$0] } ?? []
    }

    private static func last(_ count: Int, of lines: ArraySlice<UInt8>, _ query: Query) -> [RequestRecord] {
        var (rest, records) = (lines, [RequestRecord]())
        while records.count < count, !rest.isEmpty {
            let start = rest.dropLast().lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? rest.startIndex
            if var record = record(String(decoding: rest[start...].dropLast(), as: UTF8.self)), query.admits(record) {
                record.node = query.node
                records.append(record)
            }
            rest = rest[..<start]
        }
        return records.reversed()
    }

    private static func encode(_ records: [RequestRecord]) throws -> [UInt8] {
        try records.flatMap { try JSON.encode($0) + [UInt8(ascii: "\n")] }
    }

    /// Reads `TIME BACKEND:SERVICE-ID:SERVICE SERVER STATUS[/END] BYTES MILLISECONDS CLIENT METHOD PATH HOST`; nil for other lines.
    public static func record(_ line: String) -> RequestRecord? {
        let fields = line.split(byte: " ", maxSplits: 9).map(String.init)
        guard fields.count >= 9, let seconds = UInt32(fields[0].cut(byte: ".").before),
            let milliseconds = fields[0].cut(byte: ".").after.flatMap({ UInt16($0) }), milliseconds < 1000
        else { return nil }
        var record = RequestRecord(
            time: Timestamp(seconds: Int64(seconds), nanoseconds: Int32(milliseconds) * 1_000_000))
        let route = fields[1].split(byte: ":")
        if route.count >= 3 { (record.serviceID, record.service) = (String(route[1]), String(route[2])) }
        if Backend.Server.taskID(in: fields[2]) != nil, let port = fields[2].lastIndex(byte: ".") {
            record.task = "\(record.service).\(fields[2][..<port])"
        }
        record.status = fields[3] == reset ? 502 : Int(fields[3].cut(byte: "/").before).flatMap { $0 > 0 ? $0 : nil }
        record.cause = causes[fields[3]]
        (record.bytes, record.milliseconds) = (Int64(fields[4]) ?? 0, Int64(fields[5]) ?? 0)
        (record.client, record.method, record.path) = (fields[6], fields[7], fields[8] == "-" ? "" : fields[8])
        record.host = fields.count > 9 && fields[9] != "-" ? fields[9] : ""
        return record
    }
}
