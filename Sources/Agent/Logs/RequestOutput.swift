import LogStore
import Model
import Platform
import Proxy

/// The way of requests from the proxy's access log into the archive, sorted by service. It counts their durations too. All calls block.
struct RequestOutput: Sendable {
    private enum Limits {
        /// The pieces of the access log that one round reads. Each has up to a megabyte.
        static let pieces = 32
        /// The lines that a buffer takes between two checks of its size. Each has up to 4 KiB.
        static let lines = 1_000
        /// The bytes of all buffers from which they are written. They have one bookmark, so they are written together.
        static let bufferedBytes = 4 * LineBuffer.fullBytes
    }

    private var tail: AccessLogTail
    private let isKept: Bool
    /// The owners of the present routes, and of those since the last flush, by the IDs of their services.
    private var owners: [String: LogOwner] = [:]
    private(set) var routes: [String: ProxyRoute] = [:]
    private(set) var buffers: [LogOwner: LineBuffer] = [:]
    private var bufferedBytes = 0
    private var durations: [String: DurationCounts] = [:]

    init(_ log: AccessLog, isKept: Bool) {
        tail = AccessLogTail(log)
        self.isKept = isKept
    }

    /// The durations since the last call, by the names of backends.
    mutating func takeDurations() -> [String: DurationCounts] {
        defer { durations = [:] }
        return durations
    }

    /// Reads the new requests, and rotates the access log if it is full.
    mutating func collect(for present: [String: ProxyRoute], into archive: inout LogArchive) throws {
        // Requests from before a change of labels stay with the former ones.
        let former = owners
        if present != routes {
            routes = present
            noteOwners()
        }
        var failure: (any Error)?
        for _ in 0..<Limits.pieces {
            guard failure == nil, let lines = tail.read() else { break }
            do { try add(lines, former, into: &archive) } catch { failure = error }
        }
        // The log is rotated after a failure too, because it would fill the disk.
        if let lines = tail.rotateIfFull() {
            defer { tail.saveBookmark() }
            try add(lines, former, into: &archive)
            try flush(into: &archive)
        }
        if let failure { throw failure }
    }

    private mutating func noteOwners() {
        for route in routes.values {
            owners[route.serviceID] = LogOwner(
                serviceID: route.serviceID, service: route.serviceName, labels: route.labels ?? [:], isOfRoutes: true)
        }
    }

    private mutating func add(
        _ lines: [AccessLogTail.Line], _ former: [String: LogOwner], into archive: inout LogArchive
    ) throws {
        for (route, lines) in Dictionary(grouping: lines, by: \.route) {
            let names = route.split(byte: ":").map(String.init) + ["", "", ""]
            var counts = durations[names[0]] ?? DurationCounts()
            for case let milliseconds? in lines.lazy.map(\.milliseconds) { counts.count(milliseconds: milliseconds) }
            durations[names[0]] = counts
            guard isKept else { continue }
            // Without labels, only those who may read all services see the lines.
            let owner =
                former[names[1]] ?? owners[names[1]]
                ?? LogOwner(serviceID: names[1], service: names[2], labels: [:], isOfRoutes: true)
            for part in stride(from: 0, to: lines.count, by: Limits.lines) {
                var buffer = buffers.removeValue(forKey: owner) ?? LineBuffer()
                bufferedBytes -= buffer.size
                for line in lines[part...].prefix(Limits.lines) { buffer.append(line.bytes, at: line.time) }
                bufferedBytes += buffer.size
                buffers[owner] = buffer
                if buffer.size >= Limits.bufferedBytes {
                    buffers[owner] = nil
                    try archive.append(buffer, of: owner)
                }
            }
        }
        if bufferedBytes >= Limits.bufferedBytes { try flush(into: &archive) }
    }

    /// Writes all buffers. Requests that do not fit on the disk are dropped, because they come faster than room does.
    mutating func flush(into archive: inout LogArchive) throws {
        guard bufferedBytes > 0 else { return }
        defer {
            buffers = [:]
            bufferedBytes = 0
            tail.saveBookmark()
        }
        for (owner, buffer) in buffers { try archive.append(buffer, of: owner) }
    }

    /// Forgets the services that have no route any more.
    mutating func forgetFormerOwners() {
        owners = [:]
        noteOwners()
    }
}
