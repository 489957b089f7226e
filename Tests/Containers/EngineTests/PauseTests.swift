import ContainerTestSupport
import Foundation
import Glibc
import Platform
import Testing

@testable import Engine

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct PauseTests {
    /// runc's own words on a busy machine: its control groups of version 1 do not always freeze at the first attempt.
    @Test func aPauseThatFailsForAMomentIsTriedAgain() async throws {
        let folder = try TestFolder()
        let attempts = folder.path + "/attempts"
        let runtime = try await ScriptedRuntime.install(
            in: folder, on: "pause",
            """
            echo attempt >>'\(attempts)'
            if [ "$(wc -l <'\(attempts)')" -lt 3 ]; then echo 'unable to freeze' >&2; exit 1; fi
            """)
        let node = try await TestNode.open(folder, runtime: runtime)
        let id = try await node.run(node.specification("while :; do sleep 1; done"))
        try await node.engine.pause(id)
        #expect(try await node.engine.record(id).state == .paused)
        // More than three where runc itself needs several on a busy machine.
        #expect(try String(contentsOfFile: attempts, encoding: .utf8).hasPrefix("attempt\nattempt\nattempt\n"))
        try await node.engine.unpause(id)
        #expect(try await node.engine.stop(id, grace: .zero) != nil)
        await node.close()
    }

    @Test func guardResumesAContainerWhenItsInputEnds() async throws {
        let node = try await TestNode.open(try TestFolder())
        let id = try await node.run(node.specification("sleep 600"))
        try await node.engine.pause(id)
        _ = try await node.engine.guardPause(of: id)
        while try await node.engine.runtimes.maker(of: id).status(id)?.status != "running" {
            try await Task.sleep(for: .milliseconds(100))
        }
        try await node.engine.unpause(id)
        #expect(try await node.engine.record(id).state == .running)
        #expect(try await node.engine.stop(id, grace: .zero) != nil)
        await node.close()
    }

    @Test(arguments: [ContainerRecord.State.paused, .running])
    func adoptionFindsAPauseThatHasBegunOrEndedWithoutARecord(actual: ContainerRecord.State) async throws {
        let folder = try TestFolder()
        let first = try await TestNode.open(folder)
        let id = try await first.run(first.specification("sleep 600"))
        let runtime = first.engine.runtimes.maker(of: id)
        if actual == .paused {
            try await runtime.pause(id)
        } else {
            try await first.engine.pause(id)
            try await runtime.resume(id)
        }
        first.loop.stop()
        let second = try await TestNode.open(folder, loading: false)
        #expect(try await second.engine.record(id).state == actual)
        #expect(try await second.engine.stop(id, grace: .zero) != nil)
        await second.close()
    }

    @Test func aPauseOfWhatEndsMeanwhileIsNotRepeated() async throws {
        let folder = try TestFolder()
        let runtime = try await ScriptedRuntime.install(
            in: folder, on: "pause",
            """
            runc "$1" kill "$3" KILL
            sleep 0.3
            echo 'no such container' >&2; exit 1
            """)
        let node = try await TestNode.open(folder, runtime: runtime)
        let id = try await node.run(node.specification("while :; do sleep 1; done"))
        await #expect(throws: EngineError.self) { try await node.engine.pause(id) }
        // It was given up for that, and not because the time was over.
        #expect(try await node.engine.record(id).state == .exited)
        await node.close()
    }
}
