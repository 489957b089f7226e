import Daemon
import HTTP
import Platform

/// All simulated nodes of this process.
actor Fleet {
    enum Limits {
        /// Nodes that join at a time.
        static let joins = 32
        /// Of each, where the machine is too busy for a handshake in time.
        static let attempts = 10
    }

    private let recruiter: Recruiter
    private let loops: [EventLoop]
    private var agents: [SimulatedAgent] = []
    private let board = TaskBoard()

    init(token: String, manager: String) throws {
        loops = try (0..<2).map { try EventLoop(name: "agents-\($0)") }
        recruiter = try Recruiter(token: token, manager: manager, loop: loops[0])
    }

    nonisolated var router: Router {
        var router = Router()
        router.get("/") { [self] request in
            try .json(await total(since: request.query["since"].flatMap { Int64($0) } ?? 0))
        }
        router.get("/services/{name}") { [board] in try .json(board.tally(of: $0.capture("name"))) }
        router.post("/lost") { [self] request in
            try .json(await lose(request.query["count"].flatMap { Int($0) } ?? 0))
        }
        router.post("/apply-networks") { [self] _ in
            await applyNetworkChanges()
            return HTTPResponse(.noContent)
        }
        router.post("/restart") { [self] request in
            try .json(await restart(request.query["count"].flatMap { Int($0) } ?? 0))
        }
        return router
    }

    /// Has the nodes join, a few at a time. Each connects as soon as it is a member.
    func recruit(_ numbers: Range<Int>) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in numbers {
                if number - numbers.lowerBound >= Limits.joins { try await group.next() }
                group.addTask { try await self.add(number) }
            }
            try await group.waitForAll()
        }
    }

    private func add(_ number: Int) async throws {
        var member: Recruiter.Member?
        var attempts = 0
        while member == nil {
            do { member = try await recruiter.join(as: number) } catch {
                attempts += 1
                if attempts == Limits.attempts { throw error }
            }
        }
        guard let member else { return }
        let loop = loops[number % loops.count]
        let agent = SimulatedAgent(number, member, loop: loop, board: board)
        agents.append(agent)
        // Lives as long as the process.
        Task(executorPreference: loop) { await agent.run() }
    }

    struct Total: Encodable {
        let nodes: Int
        let connected: Int
        /// Idle channels to followers.
        let standbys: Int
        let tally: TaskBoard.Tally
    }

    private func total(since instant: Int64) -> Total {
        Total(
            nodes: agents.count, connected: board.connected(since: instant),
            standbys: agents.reduce(0) { $0 + $1.standbys.count }, tally: board.total)
    }

    /// Makes nodes silent that were not yet; answers how many tasks they had.
    private func lose(_ count: Int) async -> [String: Int] {
        var tasks = 0
        for agent in agents.suffix(count) { tasks += await agent.fallSilent() }
        agents.removeLast(min(count, agents.count))
        return ["tasks": tasks]
    }

    /// Applies the changes of one node at a time. All at once would block the loops until the nodes miss their heartbeats.
    private func applyNetworkChanges() async {
        for agent in agents { await agent.applyNetworkChanges() }
    }

    struct Restart: Encodable {
        /// Of one node's catalog.
        var bytes = 0
        /// Until the last node had it, seconds.
        var seconds = 0.0
        /// Attempts that failed: each node goes on until it has it.
        var failures = 0
    }

    /// Nodes begin anew, all at once.
    private func restart(_ count: Int) async -> Restart {
        let start = ContinuousClock.now
        var outcome = Restart()
        await withTaskGroup(of: (bytes: Int, attempts: Int).self) { group in
            for agent in agents.prefix(count) { group.addTask { await agent.restart() } }
            for await restart in group {
                outcome.bytes = max(outcome.bytes, restart.bytes)
                outcome.failures += restart.attempts - 1
            }
        }
        outcome.seconds = (ContinuousClock.now - start) / .seconds(1)
        return outcome
    }
}
