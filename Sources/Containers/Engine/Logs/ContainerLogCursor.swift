import DockerAPI
import Platform

/// A reader's place in a log: each call gives the next lines when there are some.
public struct ContainerLogCursor: Sendable {
    /// Between two looks at a log that is followed.
    static let pollInterval: Duration = .milliseconds(50)

    private let log: ContainerLog
    private let options: LogOptions
    private let hasEnded: @Sendable () async -> Bool
    private var parser = ContainerLogParser()
    private var place: LogPlace?
    private var isOver = false

    init(log: ContainerLog, options: LogOptions, hasEnded: @escaping @Sendable () async -> Bool) {
        self.log = log
        self.options = options
        self.hasEnded = hasEnded
    }

    /// The next lines, at least one; nil at the end of the log, which a followed one has when its container has ended.
    ///
    /// - Parameter waits: false returns no lines where a followed log has none at present.
    public mutating func next(waits: Bool = true) async throws -> [ContainerLogLine]? {
        while !isOver {
            try Task.checkCancellation()
            // Asked before the file is read: what was written before the end is then in it.
            let wasOver = options.follow ? await hasEnded() : true
            let (bytes, beginsFile) = try await read()
            var all = (beginsFile ? parser.endFile() : []) + parser.feed(bytes)
            if bytes.isEmpty, wasOver { all += parser.end() }
            if bytes.isEmpty, all.isEmpty {
                if wasOver { break }
                guard waits else { return [] }
                try await log.time.pause(for: Self.pollInterval)
                continue
            }
            if wantsAll {
                if all.isEmpty { continue }
                return all
            }
            let lines = all.filter(isWanted)
            if let until = options.until, lines.last.map({ $0.timestamp > until }) == true { isOver = true }
            let kept = lines.filter { line in options.until.map { line.timestamp <= $0 } ?? true }
            if !kept.isEmpty { return kept }
        }
        isOver = true
        return nil
    }

    private var wantsAll: Bool { options.stdout && options.stderr && options.since == nil && options.until == nil }

    private func isWanted(_ line: ContainerLogLine) -> Bool {
        if let since = options.since, line.timestamp < since { return false }
        return options.wants(line.stream)
    }

    private mutating func read() async throws -> (bytes: [UInt8], beginsFile: Bool) {
        // Most looks at a followed log find nothing new: no thread for them.
        if let place, !place.mayHaveMore(in: log) { return ([], false) }
        let (log, options, start) = (log, options, place)
        let read = try await runOnThread(named: "log") { () -> (bytes: [UInt8], beginsFile: Bool, end: LogPlace?) in
            guard var place = try start ?? LogPlace.start(of: log, options) else { return ([], false, nil) }
            let (bytes, beginsFile) = try place.read(from: log)
            return (bytes, beginsFile, place)
        }
        place = read.end
        return (read.bytes, read.beginsFile)
    }
}
