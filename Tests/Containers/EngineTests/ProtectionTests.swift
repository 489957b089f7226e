import DockerAPI
import Testing

@testable import Engine

struct ProtectionTests {
    /// The kernel's rank of a process that uses so many MiB of a node with 1,000.
    private func badness(using used: Int, _ change: (inout ContainerSpecification) -> Void = { _ in }) -> Int {
        var container = ContainerSpecification(
            id: "c", name: "c", image: "bb", network: .init(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        change(&container)
        return used + KillOrder.score(of: container, nodeMemory: 1_000 << 20)
    }

    private func volume(isReadOnly: Bool = false) -> ContainerMount {
        ContainerMount(type: "volume", source: "v", target: "/data", isReadOnly: isReadOnly, sizeBytes: nil, mode: nil)
    }

    @Test(arguments: [10, 300, 700]) func aTaskWithinItsReservationOutlivesSmallerOnesWithout(reserved: Int) {
        let within = badness(using: reserved) { $0.reservedMemory = Int64(reserved) << 20 }
        #expect(within < badness(using: 1))
        #expect(within < badness(using: 1) { $0.mounts = [volume()] })
    }

    @Test func aTaskFarBeyondItsReservationIsKilledFirst() {
        #expect(badness(using: 400) { $0.reservedMemory = 100 << 20 } > badness(using: 100))
    }

    @Test func priorityAndDataProtectATask() {
        #expect(badness(using: 200) { $0.priority = 90 } < badness(using: 100))
        #expect(badness(using: 100) { $0.priority = 10 } > badness(using: 200))
        #expect(badness(using: 150) { $0.mounts = [volume()] } < badness(using: 100))
        #expect(badness(using: 100) { $0.mounts = [volume(isReadOnly: true)] } == badness(using: 100))
    }

    @Test func aTaskThatCannotExceedItsReservationGetsTheLowestScore() {
        let score = badness(using: 0) {
            $0.reservedMemory = 10 << 20
            $0.limits.memoryBytes = 10 << 20
        }
        #expect(score == 0)
    }

    @Test(arguments: [(-300, -300), (20, 20), (0, 850)]) func aUsersOwnScoreWins(own: Int, expected: Int) {
        var options = HostOptions()
        options.outOfMemoryScore = own
        #expect(badness(using: 0) { $0.options = options } == expected)
    }

    @Test(arguments: [Int.min, -1, 0, 100, .max]) func extremeSettingsGiveAValidScore(value: Int) {
        let score = badness(using: 0) {
            $0.priority = value
            $0.reservedMemory = Int64(value)
        }
        #expect((0...1_000).contains(score))
    }

    @Test(arguments: [0, 2]) func bothCgroupVersionsShowWhetherTheOwnLimitWasReached(hits: Int) {
        let files = [
            "memory.events": "low 0\nhigh 0\nmax 9\noom \(hits)\noom_kill 3\noom_group_kill 0",
            "memory.oom_control": "oom_kill_disable 0\nunder_oom 0\noom_kill 3",
            "memory.failcnt": "0", "memory.memsw.failcnt": "\(hits)",
        ]
        for isUnified in [true, false] {
            let kills = MemoryKills(isUnified: isUnified) { files[$0] }
            #expect(kills == MemoryKills(count: 3, hasReachedLimit: hits > 0))
        }
    }

    @Test(arguments: [nil, "", "oom_kill", "oom_kill x", "oom_kill 99999999999999999999"])
    func unreadableCountersAreUnknown(text: String?) {
        #expect(MemoryKills(isUnified: true) { _ in text } == nil)
    }
}
