import DockerAPI
import Images
import Platform
import TestSupport
import Testing

@testable import Engine

/// The life cycle without processes.
@Suite struct ContainerLifeTests {
    private struct Container {
        var life = ContainerLife()
        var context = ContainerLife.Context(now: Timestamp(seconds: 1_000))

        /// A task's container.
        init() {}

        init(_ condition: RestartPolicy.Condition, removesItself: Bool = false) {
            context.options = StandaloneOptions(networkMode: "none")
            context.options?.restart = RestartPolicy(condition)
            context.options?.removesItself = removesItself
        }

        var run: ContainerLife.Run { .init(startedAt: context.now) }
        func exit(_ code: Int32) -> ContainerExit { ContainerExit(code: code, wasOutOfMemory: false, at: context.now) }

        /// Returns the actions of the last event.
        @discardableResult
        mutating func send(_ events: ContainerLife.Event...) -> [ContainerLife.Action] {
            events.map { life.handle($0, context) }.last ?? []
        }

        mutating func start() { send(.startRequested, .started(run)) }

        @discardableResult
        mutating func end(_ code: Int32) -> [ContainerLife.Action] { send(.ended(exit(code)), .released) }
    }

    @Test func runIsAnnouncedWatchedAndReleased() {
        var container = Container()
        #expect(
            container.send(.startRequested, .started(container.run)) == [
                .announce("start"), .beginHealthChecks, .watch(container.run),
            ])
        container.context.now = container.context.now + .seconds(5)
        #expect(
            container.send(.ended(container.exit(3))) == [
                .announce("die", ["exitCode": "3", "execDuration": "5"]), .endHealthChecks, .release,
            ])
        #expect(container.send(.released) == [])
        #expect(container.life.end?.exit.code == 3)
    }

    @Test func restartWaitsForTheReleaseAndTheDelay() throws {
        var container = Container(.always)
        container.start()
        container.send(.ended(container.exit(1)))
        let due = try #require(container.life.restartsAt)
        #expect(container.send(.restartIsDue(due)) == [])
        #expect(container.send(.released) == [.restart(at: due, after: RestartDecision.firstDelay)])
        #expect(container.send(.restartIsDue(due)) == [.launch])
        #expect(container.life.restarts.count == 1)
    }

    @Test func clockThatIsSetBackDoesNotLengthenTheDelay() throws {
        var container = Container(.always)
        container.start()
        container.send(.ended(container.exit(1)))
        container.context.now = Timestamp(seconds: 1)
        let due = try #require(container.life.restartsAt)
        #expect(container.send(.released) == [.restart(at: due, after: RestartDecision.firstDelay)])
    }

    @Test(arguments: [ContainerLife.Event.stopRequested(by: .client), .killed, .removalBegan])
    func userEndsThePolicyDuringTheDelay(event: ContainerLife.Event) throws {
        var container = Container(.always)
        container.start()
        container.end(1)
        let due = try #require(container.life.restartsAt)
        #expect(container.send(event, .restartIsDue(due)) == [])
        #expect(container.life.restartsAt == nil)
    }

    @Test func failedStartByThePolicyIsTriedAgainLater() throws {
        var container = Container(.always)
        container.start()
        container.end(1)
        container.send(.restartIsDue(try #require(container.life.restartsAt)), .startFailed("no address"))
        let due = container.context.now + RestartDecision.firstDelay * 2
        #expect(container.send(.released) == [.restart(at: due, after: RestartDecision.firstDelay * 2)])
        #expect(container.life.end?.exit.code == 128)
    }

    @Test func failedStartByAUserKeepsTheFormerExit() {
        var container = Container(.no)
        container.send(.startRequested, .startFailed("first"))
        #expect(container.life.phase == .created(startError: "first"))
        container.start()
        container.end(3)
        #expect(container.send(.startRequested, .startFailed("second")) == [.release])
        #expect(container.life.end?.exit.code == 3 && container.life.end?.startError == "second")
    }

    @Test func selfRemovalWaitsForAUsersRestart() {
        var container = Container(.no, removesItself: true)
        container.start()
        container.send(.userRestartBegan(.init()), .stopRequested(by: .restart))
        #expect(container.end(143) == [])
        container.start()
        container.send(.userRestartEnded)
        #expect(container.end(0) == [.remove])
    }

    @Test(arguments: 1...6, [false, true])
    func nextDaemonRepeatsARestartUntilItHasStartedTheContainer(steps: Int, removesItself: Bool) {
        var container = Container(.no, removesItself: removesItself)
        container.start()
        let request = ContainerLife.UserRestart(grace: .seconds(600), signal: 2)
        let events: [ContainerLife.Event] = [
            .userRestartBegan(request), .stopRequested(by: .restart), .ended(container.exit(0)), .released,
            .startRequested, .started(container.run),
        ]
        for event in events.prefix(steps) { container.send(event) }
        container.life = Self.reopened(container.life)
        let expected: [ContainerLife.Action] = steps < events.count ? [.repeatRestart(request)] : []
        #expect(container.send(.startWasInterrupted, .engineOpened) == expected)
        #expect(container.send(.released) == [])
    }

    @Test(arguments: [ContainerLife.Event.stopRequested(by: .client), .killed], [false, true])
    func laterStopCancelsARestart(event: ContainerLife.Event, removesItself: Bool) {
        var container = Container(.no, removesItself: removesItself)
        container.start()
        container.send(.userRestartBegan(.init()), .stopRequested(by: .restart), event)
        #expect(container.life.isRestartCancelled && Self.reopened(container.life).pendingRestart == nil)
        #expect(container.end(137) == [])
        let expected: [ContainerLife.Action] = removesItself ? [.remove] : []
        #expect(container.send(.userRestartEnded) == expected)
        container.send(.userRestartBegan(.init()), .stopRequested(by: .restart))
        #expect(!container.life.isRestartCancelled)
    }

    @Test func failedRestartAndRestartOfATaskAreNotRepeated() {
        var container = Container(.no)
        container.send(.userRestartBegan(.init()), .startRequested, .startFailed("no"), .userRestartEnded)
        #expect(container.life.pendingRestart == nil)
        var task = Container()
        task.send(.userRestartBegan(.init()))
        #expect(task.life.pendingRestart == nil)
    }

    @Test func containerThatIsStoppedWhilePausedIsNotCheckedAgain() {
        var container = Container(.no)
        container.start()
        #expect(container.send(.paused, .resumed).contains(.beginHealthChecks))
        #expect(container.send(.paused, .stopRequested(by: .client), .resumed) == [.announce("unpause")])
    }

    @Test(arguments: [(ContainerLife.Stopper.shutdown, LostContainer.byShutdown as String?), (.client, nil)])
    func onlyATaskThatTheShutdownStopsIsCutShort(stopper: ContainerLife.Stopper, error: String?) {
        var container = Container()
        container.start()
        container.context.stage = .shuttingDown
        container.send(.stopRequested(by: stopper))
        container.end(0)
        #expect(container.life.end?.exit.error == error)
    }

    @Test(
        arguments: [
            (.always, .client, true), (.unlessStopped, .client, false), (.unlessStopped, .shutdown, true),
            (.onFailure, .shutdown, false), (.no, .shutdown, false),
        ] as [(RestartPolicy.Condition, ContainerLife.Stopper, Bool)])
    func nextDaemonStartsWhatThePolicySays(
        condition: RestartPolicy.Condition, stopper: ContainerLife.Stopper, starts: Bool
    ) throws {
        var container = Container(condition)
        container.start()
        container.context.stage = .shuttingDown
        container.send(.stopRequested(by: stopper))
        #expect(container.end(143) == [])
        container.life = Self.reopened(container.life)
        container.context.stage = .serving
        #expect(container.send(.engineOpened) == (starts ? [.restart(at: container.context.now, after: .zero)] : []))
    }

    @Test func startThatTheDaemonDidNotSurviveIsTakenBack() throws {
        var container = Container(.no)
        container.send(.startRequested)
        container.life = Self.reopened(container.life)
        container.send(.startWasInterrupted)
        #expect(container.life.phase == .created(startError: nil))
        container.start()
        container.end(0)
        container.send(.startRequested)
        container.life = Self.reopened(container.life)
        #expect(container.send(.startWasInterrupted) == [.release])
        #expect(container.life.end?.startedAt == container.context.now)
    }

    /// Events come in any order, as they do from clients, timers and the runtime.
    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func anyHistoryKeepsTheRules(seed: UInt64) throws {
        var random = Seeded(seed)
        var container =
            [Container(), Container(.always), Container(.onFailure), Container(.no, removesItself: true)][Int(seed % 4)]
        var (isUp, isChecked, releases) = (false, false, 0)
        for step in 0..<300 {
            container.context.now = container.context.now + .seconds(1)
            let before = container.life
            var events: [ContainerLife.Event] = [
                .startRequested, .started(container.run), .startFailed("no"), .paused, .resumed, .killed,
                .stopRequested(by: .client), .restartIsDue(before.restartsAt ?? .zero), .removalFailed,
            ]
            if step % 50 == 0 { events = [.removalBegan] }
            if isUp { events += [.ended(container.exit(0)), .ended(container.exit(1))] }
            if releases > 0 { events.append(.released) }
            let event = try #require(events.randomElement(using: &random))
            if case .released = event { releases -= 1 }
            for action in container.send(event) {
                switch action {
                case .announce("start", _), .announce("die", _): isUp.toggle()
                case .beginHealthChecks, .endHealthChecks: isChecked = action == .beginHealthChecks
                case .release: releases += 1
                default: break
                }
            }
            let life = container.life
            #expect(isUp == (life.run != nil), "each run has one start and one die")
            #expect(releases == (life.isReleasing ? 1 : 0), "nothing starts before the last run is released")
            #expect(!isChecked || life.phase == life.run.map { .running($0) }, "only a running container is checked")
            #expect(!(before.isBeingRemoved && !before.isStarting && life.isStarting), "a removal ends all starts")
            let stored = Self.reopened(life)
            #expect(
                (stored.restartsAt, stored.restarts, stored.end?.exit) == (
                    life.restartsAt, life.restarts, life.end?.exit
                ))
            #expect(Self.record(stored).state == Self.record(life).state)
        }
    }

    private static func record(_ life: ContainerLife) -> ContainerRecord {
        let network = ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "")
        return ContainerRecord(
            specification: ContainerSpecification(id: "c1", name: "c1", image: "web:1", network: network),
            image: ContentDigest(of: []), arguments: [], stopSignal: 15, createdAt: .zero, life: life)
    }

    /// The life cycle as the next daemon reads it.
    private static func reopened(_ life: ContainerLife) -> ContainerLife { StoredContainer(record(life)).record.life }
}
