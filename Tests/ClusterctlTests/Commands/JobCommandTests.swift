import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import clusterctl

@Suite(.timeLimit(.minutes(15))) struct JobCommandTests {
    @Test func aRunIsStartedAndWaitedFor() async throws {
        let daemon = try StandInDaemon()
        let done = await daemon.run("job", "run", "import", "DATE=monday", "SIZE=a=b", "--wait")
        #expect(done.status == 0, "\(done)")
        #expect(done.output == "import run 1 started\nimport run 1 completed in 1m5s\n")
        #expect(daemon.state.withLock { $0.jobRuns.first?.parameters } == ["DATE": "monday", "SIZE": "a=b"])
        let failed = await daemon.run("job", "run", "import", "RESULT=fail", "-w")
        #expect(failed.status == 1 && failed.error.contains("import run 2 failed after 3 attempts: exit status 4"))
        #expect(await daemon.run("job", "run", "import", "--quiet").output == "3\n")
        for words in [["DATE"], ["=x"], ["A=1", "A=2"]] {
            #expect(await daemon.run(["job", "run", "import"] + words).status == 64)
        }
    }

    @Test func aRequestWhoseAnswerIsLostIsRepeatedWithoutASecondRun() async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.lostRunAnswers = 1 }
        #expect(await daemon.run("job", "run", "import").output == "import run 1 started\n")

        daemon.state.withLock { $0.lostRunAnswers = .max }
        let unknown = await daemon.run("job", "run", "import")
        let key = try #require(daemon.state.withLock { $0.jobRuns.first?.key })
        #expect(unknown.status == 69 && unknown.error.contains("may or may not have started"), "\(unknown)")
        #expect(unknown.error.contains("--key \(key)"))

        daemon.state.withLock { $0.lostRunAnswers = 0 }
        #expect(await daemon.run("job", "run", "import", "--key", key).output == "import run 2 was started earlier\n")
        #expect(daemon.state.withLock { $0.jobRuns.count } == 2)
    }

    /// scenarios.md, Jobs, 12: the listing says that the tag has moved.
    @Test func runsAreListed() async throws {
        let daemon = try StandInDaemon()
        _ = await daemon.run("job", "run", "import", "DATE=monday")
        daemon.state.withLock { state in
            var skipped = JobRun(number: 1, cause: .schedule, state: .skipped, startedAt: Timestamp(seconds: 5))
            (skipped.times, skipped.message) = (3, "run 1 was still running")
            state.jobRuns.insert(skipped, at: 0)
        }
        let history = await daemon.run(
            "job", "history", "import", "--format", "{{.Number}}|{{.Result}}|{{.Duration}}|{{.ParameterText}}|{{.ID}}")
        #expect(history.output == "-|skipped 3 times|||\n1|complete|1m5s|DATE=monday|task1\n", "\(history)")
        let list = await daemon.run("job", "ls", "--format", "{{.Name}}|{{.Schedule}}|{{.Result}}|{{.Running}}")
        #expect(list.output == "import|@daily (Europe/Berlin)|complete|0\n", "\(list)")
        let image = await daemon.run("job", "ls", "--format", "{{.Image}}")
        #expect(image.output == "import:1 (the tag has moved)\n", "\(image)")
        #expect(await daemon.run("job", "stop", "import", "x").status == 64)
    }

    /// Without a terminal the figures are printed once.
    @Test func topPrintsOnceForScripts() async throws {
        let daemon = try StandInDaemon()
        let top = await daemon.run("top", "--of", "services", "--format", "{{.Name}} {{.CPU}} {{.Memory}}")
        #expect(top.output == "services-cpu 0.50 / 2 1MiB\n", "\(top)")
        #expect(await daemon.run("top", "--of", "x").status == 64)
    }

    @Test func aServiceThatIsScaledAutomaticallySaysWhatHappens() async throws {
        let daemon = try StandInDaemon()
        let made = await daemon.run(
            "service", "deploy", "web", "--image", "demo:1", "--scale", "2-10", "--reserve-cpu", "0.5", "-d")
        #expect(made.status == 0, "\(made)")
        #expect(
            daemon.state.withLock { $0.services.values.first?.spec.labels } == [
                "martlet.scale.min": "2", "martlet.scale.max": "10", "martlet.scale.cpu": "70%",
            ])
        #expect(try daemon.service("web").spec.mode?.replicated?.replicas == 2)
        let scaled = await daemon.run("service", "scale", "web=5", "-d")
        #expect(scaled.output.contains("web scaled to 5\nweb is scaled automatically: it gets more"), "\(scaled)")
        #expect(await daemon.run("service", "scale", "web=50", "-d").output.contains("10 replicas at most"))
        for word in ["10-2", "5", "a-b", "1-2-3"] {
            #expect(await daemon.run("service", "deploy", "x", "--image", "y", "--scale", word).status == 64)
        }
    }

    @Test func boundsWithAScheduleNeedNoCPUs() async throws {
        let daemon = try StandInDaemon()
        let words = ["service", "deploy", "web", "--image", "demo:1", "--scale", "1-3", "-d"]
        let refused = await daemon.run(words)
        #expect(refused.status == 64 && refused.error.contains("--scale follows the use of CPUs"), "\(refused)")
        #expect(await daemon.run(words + ["--label", "martlet.scale.schedule=0 8 * * * = 3"]).status == 0)
        #expect(
            try daemon.service("web").spec.labels == [
                "martlet.scale.min": "1", "martlet.scale.max": "3", "martlet.scale.schedule": "0 8 * * * = 3",
            ])
    }

    @Test func moreReplicasThanManagersAcceptAreRefused() async throws {
        let daemon = try StandInDaemon()
        for words in [["deploy", "web", "--image", "a", "--replicas", "100001"], ["scale", "web=100001"]] {
            let result = await daemon.run(["service"] + words)
            #expect(result.status == 64 && result.error.contains(/from 0 to 100000\b/), "\(result)")
        }
    }

    @Test func deployingAJobThatWaitsDoesNotHang() async throws {
        let daemon = try StandInDaemon()
        let made = await daemon.run(
            "service", "deploy", "nightly", "--image", "demo:1", "--mode", "replicated-job", "--schedule", "@daily")
        #expect(made.status == 0 && made.output.contains("nightly runs on the schedule: @daily"), "\(made)")
    }
}
