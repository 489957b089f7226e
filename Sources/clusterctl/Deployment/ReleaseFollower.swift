import APIClient
import HTTP
import Model
import Platform
import Stacks

/// Shows how the leader rolls a release out. It changes nothing, so the release goes on without it.
struct ReleaseFollower: Sendable {
    private enum Limits {
        static let firstInterval: Duration = .milliseconds(10)
        static let interval: Duration = .milliseconds(100)
        /// How long the managers may be out of reach, for example during an election or a restart.
        static let silence: Duration = .seconds(60)
    }

    private let session: Session
    private let isDetached: Bool
    private let isQuiet: Bool

    /// - Parameter arguments: with the options of `ConvergenceWait`.
    init(_ arguments: Arguments, _ session: Session) {
        self.session = session
        (isDetached, isQuiet) = (arguments.flag("detach"), arguments.flag("quiet"))
    }

    /// Follows a release to its end, or with `--detach` until its objects are written. A release that replaces it is followed too.
    ///
    /// - Parameter saysResult: whether a success gets a line.
    /// - Throws: `Failure` if the release has failed, after its rollback if it has one.
    func follow(_ first: ReleaseProgress, saysResult: Bool = true) async throws {
        var release = try await end(of: first)
        while release.state == .replaced, let number = release.successor {
            let next = try await progress(of: release.stack, number, after: nil)
            let author = next.release.author.map { " by \(Terminal.harmless($0))" } ?? ""
            // Git must not take a commit for deployed that is not.
            guard release.source == nil || release.source == next.release.source || release.origin != release.number
            else {
                throw Failure("release \(release.number) was replaced by release \(number)\(author)")
            }
            session.console.warn("Release \(release.number) was replaced by release \(number)\(author)")
            release = try await end(of: next)
        }
        guard release.state == .failed else {
            guard saysResult, !isQuiet else { return }
            return session.console.line(
                "Release \(release.number) of \(release.stack) \(release.isUnderWay ? "is starting" : "runs")")
        }
        // It comes last, so that the steps of a rollback do not push it off the screen.
        var failure = Failure("Release \(release.number) failed" + (release.failure.map { ": \($0)" } ?? ""))
        guard let number = release.successor else { throw failure }
        session.console.print(.init("Release \(number) rolls \(release.stack) back"), isQuiet: isQuiet)
        do {
            let rollback = try await end(of: try await progress(of: release.stack, number, after: nil))
            failure.hint = rollback.failure.map { "The rollback, release \(number), failed too: \($0)" }
        } catch let error where !(error is CancellationError) {
            failure.hint = "\(error)"
        }
        throw failure
    }

    /// Prints the steps of one release, and then the progress of its tasks.
    private func end(of first: ReleaseProgress) async throws -> StackRelease {
        for line in first.lines { session.console.print(line, isQuiet: isQuiet) }
        // It was complete before this command: nothing differs from it.
        if first.release.state == .done, first.position == nil { return first.release }
        let written = try await poll(first) { $0.state == .applying }
        guard written.release.isUnderWay || written.release.state == .done, !isDetached else { return written.release }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                var watch = ConvergenceWatch(session.engine, clock: session.time, timeout: .seconds(Int32.max))
                (watch.stack, watch.isRollback) = (
                    written.release.stack, written.release.origin != written.release.number
                )
                // The leader's verdict counts, and says more.
                _ = try? await ConvergenceWait.show(watch, of: written.release.awaited ?? [], isQuiet: isQuiet, session)
            }
            let ended = try await poll(written, while: \.isUnderWay).release
            if ended.state == .done {
                // This watch began a moment after the leader's.
                group.addTask { try? await session.time.sleep(for: .seconds(2)) }
                try await group.next()
            }
            group.cancelAll()
            return ended
        }
    }

    private func poll(_ first: ReleaseProgress, while goesOn: (StackRelease) -> Bool) async throws -> ReleaseProgress {
        guard goesOn(first.release) else { return first }
        var last = first
        try await session.wait(every: Limits.firstInterval, upTo: Limits.interval, pausesFirst: true) {
            last = try await progress(of: last.release.stack, last.release.number, after: last.position)
            for line in last.lines { session.console.print(line, isQuiet: isQuiet) }
            return !goesOn(last.release)
        }
        return last
    }

    private func progress(of stack: String, _ number: Int, after position: String?) async throws -> ReleaseProgress {
        var progress: ReleaseProgress?
        var cause = ""
        try await session.wait(every: Limits.interval, within: Limits.silence) {
            do {
                progress = try await session.engine.fetch(
                    ReleaseProgress.self, EngineClient.releases(of: stack) + ["\(number)"],
                    query: position.map { [("after", $0)] } ?? [])
            } catch let error as EngineError where error.isNotFound {
                throw Failure("the stack \(stack) was removed in the meantime")
            } catch let error as EngineError where error.status < 500 {
                throw error
            } catch {
                cause = (error as? Failure)?.message ?? "\(error)"
            }
            return progress != nil
        }
        if let progress { return progress }
        throw Failure(
            "cannot follow release \(number) of \(stack): \(cause)",
            hint: "The managers continue the release. Run 'clusterctl stack releases \(stack)' to see its state.",
            exitStatus: Failure.Exit.unreachable)
    }
}

extension Console {
    /// Prints a line of a rollout.
    func print(_ line: ReleaseProgress.Line, isQuiet: Bool) {
        if line.isWarning {
            warn(of: [line.text])
        } else if !line.isProgress || !isQuiet {
            self.line(Terminal.harmless(line.text))
        }
    }
}
