import Model
import Testing

@testable import Planning

@Suite struct TaskSpecTests {
    @Test func anAbsentValueAndAnEmptyOneMeanTheSame() {
        let plain = TaskSpec(containerSpec: ContainerSpec(image: "bb:1", env: ["A=1"]))
        var written = plain
        written.forceUpdate = 0
        written.runtime = "container"
        written.networks = []
        written.resources = ResourceRequirements(limits: Resources(), reservations: Resources(nanoCPUs: 0))
        written.restartPolicy = RestartPolicy(condition: .any, maxAttempts: 0)
        written.placement = Placement(constraints: [], platforms: [])
        written.containerSpec?.labels = [:]
        written.containerSpec?.tty = false
        written.containerSpec?.user = ""
        written.containerSpec?.mounts = []
        written.containerSpec?.dnsConfig = DNSConfig(search: [])
        #expect(plain != written && plain.means(written) && written.means(plain))
    }

    @Test func lettersWithOtherBytesAreADifference() {
        let plain = TaskSpec(containerSpec: ContainerSpec(image: "bb:1", env: ["CITY=Orl\u{E9}ans"]))
        var changed = plain
        changed.containerSpec?.env = ["CITY=Orle\u{301}ans"]
        #expect(plain == changed && !plain.means(changed) && plain.means(plain))
    }

    @Test func everyFieldThatTasksNoticeIsADifference() {
        let plain = TaskSpec(containerSpec: ContainerSpec(image: "bb:1", env: ["A=1"]))
        let changes: [(inout TaskSpec) -> Void] = [
            { $0.forceUpdate = 1 }, { $0.containerSpec?.env = nil }, { $0.containerSpec?.env = ["A="] },
            { $0.containerSpec?.image = "bb:2" }, { $0.containerSpec?.tty = true },
            { $0.containerSpec?.stopGracePeriod = 0 }, { $0.resources = .init(limits: Resources(pids: 1)) },
            { $0.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none) },
            { $0.placement = Placement(constraints: ["node.role==worker"]) },
        ]
        for (number, change) in changes.enumerated() {
            var changed = plain
            change(&changed)
            #expect(!plain.means(changed) && !changed.means(plain), "change \(number)")
        }
    }

    /// Docker's client sends `NoNewPrivileges: false` with each service.
    @Test func defaultPrivilegesMeanTheSameAsNone() {
        let plain = TaskSpec(containerSpec: ContainerSpec(image: "bb:1"))
        var (written, privileges) = (plain, Privileges())
        privileges.forbidsNewPrivileges = false
        privileges.seccomp = .init(mode: .default)
        privileges.appArmor = .init(mode: nil)
        written.containerSpec?.privileges = privileges
        #expect(plain.means(written) && written.means(plain))
        let changes: [(inout Privileges) -> Void] = [
            { $0.forbidsNewPrivileges = true }, { $0.seccomp?.mode = .unconfined }, { $0.appArmor?.mode = .disabled },
        ]
        for change in changes {
            var changed = privileges
            change(&changed)
            written.containerSpec?.privileges = changed
            #expect(!plain.means(written))
        }
    }
}
