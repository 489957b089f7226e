import APIClient
import Glibc
import Platform

/// Runs a command while a lock is held: carries out what `LockContender` decides.
struct LockedCommand: Sendable {
    enum Limits {
        /// How late the holder may notice that its time is over.
        static let tick = Duration.milliseconds(200)
    }

    /// The variables that the command gets.
    enum Variable {
        /// A number that is higher for each later holder.
        static let revision = "CLUSTER_LOCK_REVISION"
        static let slot = "CLUSTER_LOCK_SLOT"
        static let session = "CLUSTER_LOCK_SESSION"
    }

    private enum Input: Sendable {
        case event(LockContender.Event)
        /// The command's own end; others that it started may go on.
        case exit(ExitStatus)
        case signal(Int32)
        /// An error that trying again does not mend.
        case failure(any Error)
    }

    /// Signals that are passed on to the command, and the wish to suspend it.
    private static let signals = [SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGTSTP]

    let session: Session
    let requests: LockRequests
    let words: [String]

    /// - Returns: how the command ended.
    /// - Throws: `Failure` where it never ran or was stopped, `ProgramExit` where a signal ended the wait.
    func run(_ contender: LockContender, clock: @escaping @Sendable () -> Duration) async throws -> ExitStatus {
        let (inputs, feed) = AsyncStream.makeStream(of: Input.self)
        return try await withThrowingDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            group.addTask {
                while !Task.isCancelled {
                    try? await Task.sleep(for: Limits.tick)
                    feed.yield(.event(.tick))
                }
            }
            group.addTask { [session] in
                while let number = try? await session.input.signal(Self.signals) { feed.yield(.signal(number)) }
            }
            var run = Run(command: self, contender: contender)
            var effects = run.contender.begin(at: clock())
            var inputs = inputs.makeAsyncIterator()
            while true {
                for effect in effects {
                    if case .finish(let outcome) = effect { return try run.result(of: outcome) }
                    if let work = try await run.perform(effect) {
                        group.addTask { feed.yield(await work()) }
                    }
                }
                guard let input = await inputs.next() else { throw CancellationError() }
                effects = try run.take(input, at: clock())
            }
        }
    }

    /// The state of a run.
    private struct Run {
        let command: LockedCommand
        var contender: LockContender
        var program: LocalProgram?
        var family = ProcessFamily(mark: "")
        var status: ExitStatus?
        /// Why the command could not be started.
        var failure: (any Error)?
        var signal: Int32?
        var isStopping = false
        var lastWait: LockNote?

        mutating func take(_ input: Input, at now: Duration) throws -> [LockContender.Effect] {
            switch input {
            case .event(let event): return contender.handle(event, at: now)
            case .exit(let status):
                self.status = status
                // What the lock was lost for must not go on in the background.
                return isStopping ? [] : contender.handle(.ended, at: now)
            case .signal(SIGTSTP):
                if program == nil {
                    raise(SIGSTOP)
                } else {
                    // Suspended, it would lose the lock without a notice and go on later.
                    command.session.console.warn("A command cannot be suspended while it holds a lock.")
                    kill(0, SIGCONT)
                }
                return []
            case .signal(let number):
                if let program {
                    if !Self.isTyped(number) { try? program.child.signal(number) }
                    return []
                }
                signal = number
                return contender.handle(.interrupted, at: now)
            case .failure(let error): throw error
            }
        }

        /// Does what is quick, and returns what takes its time.
        mutating func perform(_ effect: LockContender.Effect) async throws -> (@Sendable () async -> Input)? {
            let requests = command.requests
            switch effect {
            case .open:
                return {
                    do { return .event(.opened(try await requests.open())) } catch { return .failure(error) }
                }
            case .renew(let id): return { .event(.renewed(await requests.renew(id))) }
            case .read(let index): return { .event(.read(await requests.read(after: index))) }
            case .acquire(let slot, let id): return { .event(.acquired(await requests.acquire(slot, id))) }
            case .release(let slots, let id):
                let console = command.session.console
                return {
                    if await !requests.release(slots, id) {
                        console.warn("The lock could not be released. It becomes free when its session ends.")
                    }
                    return .event(.released)
                }
            case .start(let slot, let revision, let id): return try await start(slot, revision, id)
            case .terminate:
                isStopping = true
                command.session.console.warn("The lock was lost. The command is being stopped.")
                try? program?.child.signal(SIGTERM)
                // Once each: many programs take a second one as a word to leave at once.
                family.signal(SIGTERM, besides: program?.child.pid)
                return { [family, program] in
                    _ = await program?.child.wait()
                    try? await family.wait()
                    return .event(.ended)
                }
            case .kill:
                try? program?.child.signal(SIGKILL)
                return { [family] in
                    await family.end()
                    return .event(.tick)
                }
            case .wait(let note):
                let console = command.session.console
                if console.isInteractive, note != lastWait || lastWait == nil {
                    console.warn("Waiting for \(command.requests.keys.prefix)\(LockedCommand.held(by: note))")
                }
                lastWait = note
                return nil
            case .finish: return nil
            }
        }

        private mutating func start(
            _ slot: Int, _ revision: UInt64, _ id: String
        ) async throws -> (@Sendable () async -> Input)? {
            family = ProcessFamily(mark: "\(Variable.session)=\(id)")
            do {
                let program = try await LocalProgram.start(
                    command.words,
                    variables: [Variable.session: id, Variable.slot: "\(slot)", Variable.revision: "\(revision)"],
                    diesWithThis: true)
                self.program = program
                return { [family] in
                    let status = await program.child.wait()
                    // It did not wait for what it had started. That ends before the lock is given back.
                    if case .signaled = status {
                        family.signal(SIGTERM)
                        try? await family.wait()
                    }
                    return .exit(status)
                }
            } catch {
                // The lock is given back first.
                failure = error
                return { .event(.ended) }
            }
        }

        func result(of outcome: LockContender.Outcome) throws -> ExitStatus {
            if let failure { throw failure }
            if outcome == .interrupted { throw ProgramExit(status: ExitStatus.signaled(signal ?? SIGINT).code) }
            if outcome == .ended, let status { return status }
            throw command.failure(outcome)
        }

        /// Whether the terminal has sent it to the command as well.
        private static func isTyped(_ number: Int32) -> Bool {
            guard number == SIGINT || number == SIGQUIT, let terminal = try? Files.open("/dev/tty", O_RDONLY) else {
                return false
            }
            return tcgetpgrp(terminal.rawValue) == getpgrp()
        }

        init(command: LockedCommand, contender: LockContender) {
            self.command = command
            self.contender = contender
        }
    }

    private static func held(by note: LockNote?) -> String {
        note.map { ", held by \(Terminal.harmless($0.holder))" } ?? ""
    }

    private func failure(_ outcome: LockContender.Outcome) -> Failure {
        let prefix = requests.keys.prefix
        switch outcome {
        case .taken(let note): return Failure("\(prefix) is locked\(Self.held(by: note))")
        case .timedOut(let note):
            return Failure("\(prefix) was not free in time\(Self.held(by: note))")
        case .otherLimit(let note):
            return Failure(
                "\(prefix) is used with --n \(note.limit)\(Self.held(by: note)), and here with --n \(requests.keys.limit)",
                hint: "Use the same number everywhere.")
        case .foreignKey(let key):
            return Failure("the key \(key) has another use", hint: "Use another PREFIX.")
        case .lost(let loss):
            let reason =
                switch loss {
                case .silence: "no manager responded for \(requests.times.ttl)"
                case .sessionEnded: "its session was ended"
                case .keyChanged: "its key was changed by somebody else"
                }
            return Failure("the lock was lost and the command stopped: \(reason)")
        case .ended, .interrupted: return Failure("the command did not run")
        }
    }
}
