import Model
import Platform
import Testing

@testable import Balancing
@testable import ManagerTestSupport
@testable import Planning

/// Numbers of replicas over time, for loads that behave as loads do.
struct AutoscalerTests {
    /// A service with 100 milli-CPUs wanted for each task, looked at every 10 s.
    struct Simulation {
        var policy: ScalePolicy
        var scaler = Autoscaler(begin: .zero)
        var replicas: Int
        var elapsed: Duration = .zero
        var lastChange: Timestamp?
        var heldSince: Timestamp?
        var isUpdating = false
        var reasons: [String] = []
        /// How often the number went up and down.
        var (ups, downs) = (0, 0)

        init(_ labels: [String: String] = [:], replicas: Int = 2) throws {
            var spec = ServiceSpec(
                name: "web",
                labels: ["martlet.scale.min": "2", "martlet.scale.max": "20", "martlet.scale.cpu": "50%"]
                    .merging(labels) { $1 }.filter { !$0.value.isEmpty },
                taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")), mode: .replicated(1))
            spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(nanoCPUs: 200_000_000))
            policy = try #require(try spec.scalePolicy())
            self.replicas = replicas
        }

        var now: Timestamp { Timestamp(seconds: 1_800_000_000) + elapsed }

        /// Lets the service live with a load that its tasks share.
        ///
        /// - Parameter missing: tasks whose figures do not come.
        mutating func pass(_ duration: Duration, load: Int, missing: Int = 0) {
            let end = elapsed + duration
            while elapsed < end {
                elapsed += .seconds(10)
                let known = max(0, replicas - missing)
                let usage = (0..<known).map { _ in TaskUsage(milliCPUs: load / max(1, replicas), memory: 1 << 20) }
                let verdict = scaler.decide(
                    policy,
                    .init(
                        replicas: replicas, usage: usage, isUpdating: isUpdating, lastChange: lastChange,
                        heldSince: heldSince, now: now, monotonic: elapsed))
                guard case .change(let wanted, let why) = verdict else { continue }
                if wanted > replicas { ups += 1 } else { downs += 1 }
                (replicas, lastChange) = (wanted, now)
                reasons.append(why)
            }
        }
    }

    @Test func aSteadyLoadChangesNothing() throws {
        var world = try Simulation(replicas: 5)
        world.pass(.seconds(3600), load: 500)
        // Within 10 % of what is wanted.
        for load in [545, 460, 540, 455] { world.pass(.seconds(600), load: load) }
        #expect(world.replicas == 5 && world.reasons.isEmpty)
    }

    @Test func moreComeAtOnceAndFewerAfterTheCooldown() throws {
        var world = try Simulation()
        world.pass(.seconds(600), load: 200)
        world.pass(.seconds(10), load: 1500)
        #expect(world.replicas == 6, "at most 4 more, or twice as many")
        #expect(world.reasons == ["CPU at 375%, the target is 50%"])
        world.pass(.seconds(20), load: 1500)
        #expect(world.replicas == 15)
        world.pass(.seconds(290), load: 200)
        #expect(world.replicas == 15)
        world.pass(.seconds(20), load: 200)
        #expect(world.replicas == 8, "half of them at a time")
        world.pass(.seconds(1200), load: 200)
        #expect(world.replicas == 2)
    }

    @Test func aLoadThatComesAndGoesDoesNotMakeTheNumberSwing() throws {
        var world = try Simulation()
        world.pass(.seconds(600), load: 200)
        for _ in 0..<30 {
            world.pass(.seconds(60), load: 900)
            world.pass(.seconds(60), load: 200)
        }
        #expect(world.replicas == 9 && world.downs == 0)
        #expect(world.ups <= 3)
    }

    @Test func missingFiguresRemoveNoTask() throws {
        var world = try Simulation(replicas: 8)
        world.pass(.seconds(3600), load: 800, missing: 8)
        #expect(world.replicas == 8)
        // Two tasks report next to nothing, six nothing at all: these may have much to do.
        world.pass(.seconds(3600), load: 80, missing: 6)
        #expect(world.replicas == 7)
        // Two of eight alone show that there is too much to do.
        world.replicas = 8
        world.pass(.seconds(10), load: 8000, missing: 6)
        #expect(world.replicas == 16)
    }

    @Test func aNewLeaderWatchesForACooldownBeforeItTakesTasksAway() throws {
        var world = try Simulation(replicas: 10)
        world.pass(.seconds(250), load: 300)
        world.scaler = Autoscaler(begin: world.elapsed)
        world.pass(.seconds(290), load: 300)
        #expect(world.replicas == 10)
        // It adds some at once.
        world.pass(.seconds(10), load: 1400)
        #expect(world.replicas == 14)
        world.pass(.seconds(1000), load: 300)
        #expect(world.replicas < 14)
    }

    @Test func boundsHoldAtOnceAndWhatIsBeyondThemIsSaid() throws {
        var world = try Simulation(replicas: 1)
        world.pass(.seconds(10), load: 0)
        #expect(world.replicas == 2 && world.reasons == ["the lower bound is 2"])
        world.replicas = 30
        world.pass(.seconds(10), load: 0)
        #expect(world.replicas == 20)
        world.pass(.seconds(100), load: 9000)
        #expect(world.replicas == 20)
        var scaler = world.scaler
        let verdict = scaler.decide(
            world.policy,
            .init(
                replicas: 20, usage: Array(repeating: TaskUsage(milliCPUs: 400, memory: 0), count: 20), now: world.now,
                monotonic: world.elapsed))
        #expect(verdict == .stay("CPU at 200%, the target is 50%, but the upper bound is 20"))
    }

    /// As with Kubernetes: its labels would bring it back at once.
    @Test func aServiceThatAUserHasStoppedStaysSo() throws {
        var world = try Simulation(replicas: 5)
        (world.replicas, world.heldSince) = (0, world.now)
        world.pass(.seconds(3600), load: 0)
        #expect(world.replicas == 0)
        // The labels were changed since.
        world.heldSince = nil
        world.pass(.seconds(10), load: 0)
        #expect(world.replicas == 2)
    }

    /// So much more than wanted that it is no number any more.
    @Test func aMetricBeyondAllNumbersAsksForMoreTasks() throws {
        let world = try Simulation([
            "martlet.scale.cpu": "", "martlet.scale.metric": "http://:9100/metrics#requests",
            "martlet.scale.metric.target": "1e-10",
        ])
        var scaler = Autoscaler(begin: .zero)
        let verdict = scaler.decide(
            world.policy,
            .init(
                replicas: 4, usage: [TaskUsage(milliCPUs: 0, memory: 0, metric: 1e300)], now: world.now,
                monotonic: .zero))
        guard case .change(to: 8, because: _) = verdict else {
            Issue.record("\(verdict)")
            return
        }
    }

    @Test func anUpdateIsWaitedFor() throws {
        var world = try Simulation()
        world.isUpdating = true
        world.pass(.seconds(600), load: 2000)
        #expect(world.replicas == 2)
        world.isUpdating = false
        world.pass(.seconds(10), load: 2000)
        #expect(world.replicas == 6)
    }

    /// Of several targets, the one that asks for most counts.
    @Test func metricsAndProcessorsAreBothHeeded() throws {
        let world = try Simulation([
            "martlet.scale.metric": "http://:9100/metrics#requests", "martlet.scale.metric.target": "20",
        ])
        var scaler = Autoscaler(begin: .zero)
        func decide(_ milliCPUs: Int, _ metric: Double?, at elapsed: Int) -> Autoscaler.Verdict {
            scaler.decide(
                world.policy,
                .init(
                    replicas: 4,
                    usage: (0..<4).map { _ in TaskUsage(milliCPUs: milliCPUs, memory: 0, metric: metric) },
                    now: world.now, monotonic: .seconds(elapsed)))
        }
        #expect(decide(20, 30, at: 0) == .change(to: 6, because: "requests at 30 per task, the target is 20"))
        #expect(decide(150, 1, at: 10) == .change(to: 6, because: "CPU at 75%, the target is 50%"))
        // Without the metric nobody knows whether fewer would do.
        for elapsed in stride(from: 20, to: 2000, by: 10) {
            #expect(decide(10, nil, at: elapsed) == .stay("no metrics for requests"))
        }
    }

    /// It begins on a Friday at 08:00.
    @Test func aScheduleAloneSetsTheNumberAndAUserMaySetAnotherUntilItsNextTime() throws {
        let labels = [
            "martlet.scale.min": "", "martlet.scale.max": "", "martlet.scale.cpu": "",
            "martlet.scale.schedule": "0 8 * * mon-fri = 10; 0 18 * * * = 0",
        ]
        var world = try Simulation(labels, replicas: 1)
        world.pass(.seconds(60), load: 0)
        #expect(world.replicas == 10)
        (world.replicas, world.heldSince) = (25, world.now)
        world.pass(.seconds(3600), load: 0)
        #expect(world.replicas == 25)
        world.elapsed += .seconds(9 * 3600)
        world.pass(.seconds(10), load: 0)
        #expect(world.replicas == 0)
    }

    /// With a target, it sets the least number.
    @Test func aScheduleBesideATargetIsALowerBound() throws {
        var world = try Simulation(["martlet.scale.schedule": "0 0 * * * = 6"])
        world.pass(.seconds(10), load: 100)
        #expect(world.replicas == 6 && world.reasons == ["the schedule"])
        world.pass(.seconds(20), load: 900)
        #expect(world.replicas == 9)
        world.pass(.seconds(3600), load: 100)
        #expect(world.replicas == 6)
    }
}
