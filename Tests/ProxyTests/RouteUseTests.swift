import Model
import Platform
import Testing

@testable import Proxy

@Suite struct RouteUseTests {
    private var table = ProxyTable()
    private var use = RouteUse()
    private var now = Duration.zero

    init() {
        table.set("a.test", tasks: ["t1"])
        table.routes["a.test"]?.sleep = .awake
        _ = sample(.init())
    }

    private mutating func sample(_ sample: RouteUse.Sample?, worker: Int32 = 1) -> [String]? {
        now += .seconds(5)
        use.add(sample, of: worker, table, at: now)
        return use.services(usedIn: table)
    }

    @Test mutating func openRequestCountsOnlyAfterAVisitorsMarkOrAReload() {
        #expect(sample(.init(busyTasks: ["t1"])) == [])
        #expect(sample(.init(requested: ["s1", "removed"])) == ["s1"])
        #expect(sample(.init(busyTasks: ["t1"])) == ["s1"])
        #expect(sample(.init()) == [])
        #expect(sample(.init(busyTasks: ["t1"]), worker: 2) == ["s1"])
    }

    @Test mutating func useIsUnknownUntilASampleFollowsTheChangeToSleep() {
        table.routes["a.test"]?.sleep = .asleep
        #expect(use.services(usedIn: table) == nil)
        #expect(sample(nil) == nil)
        #expect(sample(.init()) == [])
    }

    @Test mutating func waitingRequestOutlastsASampleRightAfterIt() {
        use.noteWaiting(for: "s1", in: table, at: now)
        use.add(.init(), of: 1, table, at: now + .seconds(1))
        #expect(use.services(usedIn: table) == ["s1"])
    }

    @Test mutating func fallingAsleepAndWakingNeedNoReload() {
        var layout = ProxyLayout(table, hasIPv6: true)
        table.routes["a.test"]?.sleep = .asleep
        #expect(layout.follow(table) == .init(additions: ["add map sleeping.map s1 1"]))
        table.routes["a.test"]?.sleep = .awake
        #expect(layout.follow(table) == .init(removals: ["del map sleeping.map s1"]))
    }
}
