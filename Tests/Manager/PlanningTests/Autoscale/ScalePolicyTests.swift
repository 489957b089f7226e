import Model
import Platform
import Testing

@testable import Balancing
@testable import Planning

struct ScalePolicyTests {
    private func policy(
        _ labels: [String: String], mode: ServiceMode? = .replicated(1), reserved: Resources? = nil,
        limits: Resources? = nil
    ) throws -> ScalePolicy? {
        var spec = ServiceSpec(
            name: "web",
            labels: Dictionary(uniqueKeysWithValues: labels.map { ("martlet.scale." + $0.key, $0.value) }),
            taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")), mode: mode)
        spec.taskTemplate.resources = ResourceRequirements(limits: limits, reservations: reserved)
        return try spec.scalePolicy()
    }

    @Test func targetsAreOfWhatIsReservedOrElseLimited() throws {
        let labels = ["max": "5", "cpu": "70%", "memory": "80", "cooldown": "1m"]
        let some = Resources(nanoCPUs: 500_000_000, memoryBytes: 100 << 20)
        let policy = try #require(
            try policy(labels, reserved: Resources(nanoCPUs: 1_000_000_000), limits: some))
        #expect(policy.bounds == 1...5 && policy.cooldown == .seconds(60) && policy.schedule == nil)
        #expect(policy.targets.map(\.perTask) == [700, Double(80 << 20)])
        #expect(try self.policy([:]) == nil)
    }

    @Test(arguments: [
        (["min": "1", "max": "3"], "need one of"),
        (["metric": "http://:80/#x", "metric.target": "1"], "max is missing"),
        (["cpu": "70%", "max": "3"], "martlet.scale.cpu needs CPUs that are reserved"),
        (["memory": "70%", "max": "3"], "martlet.scale.memory needs memory"),
        (["metric": "x", "metric.target": "1", "max": "3"], "http://:9100/metrics#requests_in_flight"),
        (["metric": "http://:80/#x", "max": "3"], "martlet.scale.metric.target must be the target value of x"),
        (["metric": "http://:80/#x", "metric.target": "-1", "max": "3"], "martlet.scale.metric.target"),
        (["metric.target": "1", "max": "3", "schedule": "@daily=1"], "needs the label martlet.scale.metric"),
        (["schedule": "@daily"], "'@daily' must be a time and a number"), (["schedule": ";"], "1 to 32 entries"),
        (["schedule": "61 * * * * = 3"], "not a valid minute"), (["schedule": "@daily=-3"], "a number of replicas"),
        (["schedule": "@daily=1", "schedule.timezone": "Europe/Nowhere"], "martlet.scale.schedule.timezone"),
        (["schedule": "@daily=1", "min": "5", "max": "3"], "must not be greater"),
        (["schedule": "@daily=1", "max": "many"], "must be a number of replicas, not 'many'"),
        (["schedule": "@daily=1", "cooldown": "soon"], "must be a duration"),
        (["schedule": "@daily=1", "mx": "3"], "martlet.scale.mx does not exist"),
    ]) func invalidScaleLabelIsRefusedByName(labels: [String: String], reason: String) {
        #expect { try policy(labels) } throws: { "\($0)".contains(reason) }
    }

    @Test(arguments: [ServiceMode.global, .replicatedJob(total: 1, atOnce: 1), .globalJob])
    func onlyReplicatedServicesAreScaled(mode: ServiceMode) {
        #expect { try policy(["schedule": "@daily=1"], mode: mode) } throws: {
            "\($0)".contains("needs a replicated service")
        }
    }

    @Test func theLastTimeThatHasComeCounts() throws {
        let schedule = try ReplicaSchedule("0 8 * * mon-fri = 10; 30 18 * * * = 2; * 12 * * * = 4", in: .utc)
        let numbers = [
            "2026-12-23T07:59:00Z", "2026-12-23T08:00:00Z", "2026-12-23T12:30:10Z", "2026-12-23T17:00:00Z",
            "2026-12-26T09:00:00Z",
        ].compactMap { Timestamp($0).flatMap(schedule.inForce) }
        #expect(numbers.map(\.replicas) == [2, 10, 4, 4, 2])
        #expect(numbers[3].since.description == "2026-12-23T12:59:00Z")
    }
}
