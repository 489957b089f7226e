import APIClient
import FoundationEssentials
import Glibc
import HTTP
import Platform

/// Requests of a lock to the cluster. Each ends within a time, whatever becomes of the connection.
struct LockRequests: Sendable {
    private enum Limits {
        static let request = Duration.seconds(5)
        /// How long a read waits for a change.
        static let wait = 20
        /// The same with what the daemon and the way take.
        static let waitingRequest = Duration.seconds(30)
        /// For giving the lock back. After that it ends by itself.
        static let release = Duration.seconds(10)
    }

    let engine: EngineClient
    let keys: LockKeys
    let times: LockTimes

    private var note: LockNote {
        let name = HostName.current
        return LockNote(holder: "\(name), process \(getpid())", limit: keys.limit)
    }

    /// - Returns: nil if the cluster cannot make one now.
    /// - Throws: what trying again does not mend.
    func open() async throws -> String? {
        let body: [String: JSONValue] = [
            "Name": .string("clusterctl kv lock \(keys.prefix)"),
            // A semaphore has a key for each session.
            "Behavior": .string(keys.limit > 1 ? "delete" : "release"),
            "TTL": .string(Self.text(times.ttl)), "LockDelay": .string(Self.text(times.delay)),
            // It depends on its renewals alone: a node that is thought to be down for a moment ends nothing.
            "NodeChecks": .array([]),
        ]
        do {
            let response = try await request(.put, ["session", "create"], body: try JSON.encode(body))
            return try await response.decode(JSONValue.self)["ID"]?.text
        } catch let error as EngineError where error.status >= 500 || error.status == 429 {
            return nil
        } catch is TimeLimitPassed {
            return nil
        }
    }

    func renew(_ session: String) async -> LockContender.Renewal {
        do {
            _ = try await request(.put, ["session", "renew", session], limit: times.renewal)
            return .alive
        } catch let error as EngineError where error.isNotFound {
            return .gone
        } catch {
            return .unknown
        }
    }

    func read(after index: UInt64) async -> LockReading? {
        guard let (index, entries) = await entries(after: index) else { return nil }
        return LockReading(index: index, entries, of: keys)
    }

    private func entries(after index: UInt64) async -> (index: UInt64, [KeyValueStore.Entry])? {
        var query: [(String, String?)] = [("recurse", nil)]
        if index > 0 { query += [("index", "\(index)"), ("wait", "\(Limits.wait)s")] }
        let beginning = keys.limit > 1 ? keys.prefix + "/" : keys.root
        guard
            let response = try? await request(
                .get, ["kv", beginning], query: query, limit: index > 0 ? Limits.waitingRequest : Limits.request),
            let index = response.headers["X-Consul-Index"].flatMap({ UInt64($0) })
        else { return nil }
        if response.status == .notFound { return (index, []) }
        guard let entries = try? await response.decode([JSONValue].self) else { return nil }
        return (index, entries.compactMap(KeyValueStore.Entry.init))
    }

    func acquire(_ slot: Int, _ session: String) async -> LockContender.Acquisition {
        if keys.limit > 1 { return await takePlace(slot, session) }
        let query: [(String, String?)] = [("acquire", session), ("flags", "\(LockKeys.flags)")]
        do {
            let response = try await request(
                .put, ["kv", keys.root], query: query, body: try JSON.encode(note))
            return try await response.decode(Bool.self) ? .done : .refused
        } catch let error as EngineError where error.message.contains("invalid session") {
            return .noSession
        } catch {
            return .unknown
        }
    }

    /// - Returns: false if the lock may be blocked until its session ends by itself.
    func release(_ slots: [Int], _ session: String) async -> Bool {
        let end = ContinuousClock.now + Limits.release
        while ContinuousClock.now < end {
            do {
                let isBack = slots.isEmpty ? true : try await giveBack(session)
                if isBack {
                    _ = try await request(.put, ["session", "destroy", session])
                    return true
                }
            } catch {
                if Task.isCancelled { return false }
                try? await Task.sleep(for: LockContender.Limits.renewalRetry)
            }
        }
        return false
    }

    /// Removes what the session has of the lock. Nothing is left: Consul's clients take a key of a lock for one command for an obstacle to
    /// one for several.
    ///
    /// - Returns: false if somebody else changed the lock meanwhile.
    private func giveBack(_ session: String) async throws -> Bool {
        guard let (_, entries) = await entries(after: 0) else {
            throw EngineError(status: 500, message: "the lock cannot be read")
        }
        if keys.limit > 1 {
            guard let operations = try Semaphore(entries, of: keys).leaving(session) else { return true }
            return try await transact(operations) == nil
        }
        guard entries.contains(where: { $0.key == keys.root && $0.session == session }) else { return true }
        let unlock = Semaphore.Operation("unlock", keys.root, session: session, flags: LockKeys.flags)
        return try await transact([unlock, .init("delete", keys.root)]) == nil
    }

    private func takePlace(_ place: Int, _ session: String) async -> LockContender.Acquisition {
        guard let (_, entries) = await entries(after: 0) else { return .unknown }
        let semaphore = Semaphore(entries, of: keys)
        if semaphore.places[place]?.session == session { return .done }
        do {
            guard let operations = try semaphore.taking(place, for: session, note) else { return .refused }
            guard let problem = try await transact(operations) else { return .done }
            return problem.contains("invalid session") ? .noSession : .refused
        } catch {
            return .unknown
        }
    }

    /// - Returns: why nothing was done; nil if all was.
    private func transact(_ operations: [Semaphore.Operation]) async throws -> String? {
        let response = try await request(.put, ["txn"], body: try JSON.encode(operations), accepting: [409])
        if response.status.isSuccess { return nil }
        let errors = try await response.decode(JSONValue.self)["Errors"]?.array ?? []
        return errors.compactMap { $0["What"]?.text }.joined(separator: "\n")
    }

    private func request(
        _ method: HTTPMethod, _ path: [String], query: [(String, String?)] = [], body: [UInt8] = [],
        limit: Duration = Limits.request, accepting statuses: [Int] = []
    ) async throws -> HTTPResponse {
        try await withTimeLimit(limit) { [engine] in
            let response = try await engine.open(
                method, path, query: query, body: HTTPBody(body), api: KeyValueStore.api,
                accepting: method == .get ? [404] : statuses)
            // The rest of the answer is part of what may take so long.
            var whole = response
            whole.body = HTTPBody(try await response.body.collect(upTo: EngineClient.answerLimit))
            return whole
        }
    }

    private static func text(_ duration: Duration) -> String { "\(Int(duration / .milliseconds(1)))ms" }
}
