import APIClient
import DockerAPI
import HTTP
import Model
import Platform

/// Asks for one run of a job. The request carries a key, so it can be sent again when its answer is lost with the leader.
struct RunRequest {
    /// The managers' answer.
    struct Begun: Decodable, Sendable {
        var number: UInt64
        /// False if an earlier command with the same key has started the run.
        var isNew: Bool?

        enum CodingKeys: String, CodingKey {
            case number = "Number"
            case isNew = "New"
        }
    }

    /// Each one also waits some seconds for a leader.
    private static let attempts = 4
    private static let pause: Duration = .milliseconds(250)

    let job: String
    let parameters: [String: String]
    /// The user's own key, if any.
    let key: String?

    /// - Throws: `Failure` with the exit status `unreachable` if it stays unknown whether the run has started.
    func send(_ session: Session) async throws -> Begun {
        let sent = key ?? Identifier.random()
        var cause: any Error
        do {
            return try await post(key: sent, session)
        } catch  where Self.leavesOutcomeOpen(error) {
            cause = error
        }
        for _ in 1..<Self.attempts {
            try await Task.sleep(for: Self.pause)
            do {
                var begun = try await post(key: sent, session)
                if key == nil { begun.isNew = true }
                return begun
            } catch let error as EngineError where !error.isTransient {
                throw error
            } catch {
                cause = error
            }
        }
        throw Failure(
            "a run of \(job) may or may not have started: \((cause as? Failure)?.message ?? "\(cause)")",
            hint: "Repeat the command with '--key \(sent)'. It then starts no second run.",
            exitStatus: Failure.Exit.unreachable)
    }

    private func post(key: String, _ session: Session) async throws -> Begun {
        try await session.engine.fetch(
            Begun.self, ["cluster", "jobs", job, "runs"], method: .post,
            json: JobRunRequest(parameters: parameters, key: key))
    }

    /// Whether the request may have reached a leader that accepted it.
    private static func leavesOutcomeOpen(_ error: any Error) -> Bool {
        if let failure = error as? Failure { return failure.isOutcomeUnknown }
        guard let error = error as? EngineError else { return false }
        return error.status >= 500 && [nil, .noLeader, .outOfSequence].contains(error.reason)
    }
}
