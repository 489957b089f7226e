import Model
import Platform

/// Commands to a running HAProxy, by the sockets of its master and its worker. Each command has a connection of its own.
struct RuntimeAPI: Sendable {
    /// The answer to `show proc`.
    struct Processes: Equatable {
        /// Grows with each reload, whether it works or not.
        var reloads = 0
        /// The newest worker. From HAProxy 3.1 on, it is listed while it still reads the configuration, and is nil if it has refused that.
        var worker: Int32?
        /// Workers of before a reload, which still have connections.
        var formerWorkers: [Int32] = []

        init(_ text: String) {
            var isFormer = false
            for line in text.lines {
                if line.hasPrefix("#") { isFormer = line.hasPrefix("# old") }
                let words = line.words
                guard words.count > 2, let pid = Int32(words[0]) else { continue }
                if words[1] == "master" { reloads = Int(words[2]) ?? 0 }
                guard words[1] == "worker" else { continue }
                if isFormer { formerWorkers.append(pid) } else { worker = pid }
            }
        }
    }

    private enum Limits {
        static let answer: Duration = .seconds(10)
        /// Statistics take about 300 bytes for each server.
        static let answerBytes = 64 << 20
        /// A line of commands has to fit into HAProxy's buffer of 16 KiB.
        static let namedBackends = 500
    }

    /// The answer to a command that worked is empty, or contains one of these.
    private static let confirmations = [
        "New server registered", "New empty certificate store", "Transaction created", "Success!", "' deleted",
    ]

    /// Begins the master's response if a worker has exited. HAProxy 3.2 then skips `quit`, and keeps the connection open.
    private static let unknownWorker: String = "Can't find the target PID"

    let directory: String
    let loop: EventLoop

    func processes() async throws -> Processes { Processes(try await ask(ProxyFiles.masterSocket, "show proc; quit")) }

    /// The process ID of the worker that answers commands.
    func activeWorker() async throws -> Int32 {
        let info: String = try await ask(ProxyFiles.workerSocket, "show info")
        guard let pid = Self.field("Pid", in: info).flatMap({ Int32($0) }) else {
            throw ProxyError("HAProxy's worker does not report its process ID")
        }
        return pid
    }

    /// Whether a previous worker has yet to give up its sockets. Until it does, it can receive the commands for its successor.
    func isListening(former worker: Int32) async -> Bool {
        Self.field("Stopping", in: (try? await ask(former: worker, "show info")) ?? "") == "0"
    }

    /// Asks the master to reload, and waits until it closes the connection. That does not imply success.
    ///
    /// SIGUSR2 is not used, because some releases of HAProxy 3.2 ignore it after a failed reload (haproxy/haproxy 3229).
    func requestReload(within limit: Duration) async throws {
        let stream = try await connect(to: ProxyFiles.masterSocket)
        // HAProxy 2.6 closes or resets the connection without a response.
        _ = try? await exchange("reload", on: stream, within: limit)
    }

    /// A value from the response to `show info`.
    private static func field(_ name: String, in info: String) -> Substring? {
        info.lines.lazy.compactMap { $0.after(bytes: "\(name): ") }.first
    }

    /// Has the worker carry out a command.
    func run(_ command: String) async throws {
        let answer = try await ask(ProxyFiles.workerSocket, command).trimmed
        guard answer.isEmpty || Self.confirmations.contains(where: { answer.cut(bytes: $0).after != nil }) else {
            // The rest may be a key.
            throw ProxyError("HAProxy refuses '\(command.cut(byte: "\n").before)': \(answer.prefix(200))")
        }
    }

    /// The counters of backends and servers, of the present worker or of a former one.
    func statistics(ofFormer worker: Int32? = nil) async throws -> [StatisticsRow] {
        StatisticsRow.read(try await ask(former: worker, "show stat -1 6 -1"))
    }

    /// Reads which services are in use, and removes their marks.
    ///
    /// - Parameter rows: the counters of the present worker.
    func takeUse(besides rows: [StatisticsRow]) async throws -> RouteUse.Sample {
        let map = ProxyMap.used.rawValue
        let marked = try await ask(ProxyFiles.workerSocket, "show map \(map)").lines.map(\.words)
            .filter { $0.count == 3 && $0[0].hasPrefix(bytes: "0x") }.map { String($0[1]) }
        let requested = Set(marked)
        for id in requested.sorted() { try await run("del map \(map) \(id)") }
        var rows = rows
        for worker in try await processes().formerWorkers { rows += try await statistics(ofFormer: worker) }
        return RouteUse.Sample(
            requested: requested, busyTasks: Set(rows.filter { $0.running > 0 }.compactMap(\.taskID)))
    }

    /// Counts the WebSockets and event streams in the present worker and in these former ones, which may end at any moment.
    func streams(withFormer workers: [Int32]) async throws -> StreamCounts {
        let command = "show table \(StreamCounts.table)"
        var counts = StreamCounts()
        counts.add(try await ask(former: nil, command))
        for worker in workers { counts.add((try? await ask(former: worker, command)) ?? "") }
        return counts
    }

    /// Closes the streams of visitors whom the table no longer admits, in the present worker or in a former one.
    func closeStreams(revokedBy table: ProxyTable, ofFormer worker: Int32? = nil) async throws {
        let addresses = OpenStreams.revoked(
            in: try await ask(former: worker, "show table \(LoginRules.streamTable)"), by: table)
        guard !addresses.isEmpty else { return }
        for session in OpenStreams.sessions(in: try await ask(former: worker, "show sess"), from: addresses) {
            _ = try await ask(former: worker, "shutdown session \(session)")
        }
    }

    private func ask(former worker: Int32?, _ command: String) async throws -> String {
        guard let worker else { return try await ask(ProxyFiles.workerSocket, command) }
        return try await ask(ProxyFiles.masterSocket, "@!\(worker) \(command); quit")
    }

    /// The counters of the servers of some backends. HAProxy serves no requests while it prints those of a thousand.
    func statistics(of backends: Set<String>) async throws -> [StatisticsRow] {
        guard backends.count <= Limits.namedBackends else { return try await statistics() }
        guard !backends.isEmpty else { return [] }
        let command = backends.sorted().map { "show stat \($0) 4 -1" }.joined(separator: "; ")
        return StatisticsRow.read(try await ask(ProxyFiles.workerSocket, command))
    }

    private func ask(_ socket: String, _ command: String) async throws -> String {
        try await exchange(command, on: try await connect(to: socket), within: Limits.answer)
    }

    private func connect(to socket: String) async throws -> SocketStream {
        try await SocketStream.connect(to: .unix("\(directory)/\(socket)"), loop: loop)
    }

    /// Sends a command, reads the response, and closes the stream.
    private func exchange(_ command: String, on stream: SocketStream, within limit: Duration) async throws -> String {
        defer { stream.close() }
        return try await withTimeLimit(limit, on: loop.time, orThrow: ProxyError("HAProxy does not respond")) {
            try await stream.write(Array("\(command)\n".utf8))
            var answer: [UInt8] = []
            while answer.count < Limits.answerBytes, !answer.starts(with: Self.unknownWorker.utf8) {
                let piece = try await stream.read(upTo: SocketStream.readLimit)
                if piece.isEmpty { break }
                answer += piece
            }
            return String(decoding: answer, as: UTF8.self)
        }
    }
}
