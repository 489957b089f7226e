import FoundationEssentials
import Model
import Platform
import Testing

struct ReleasedSentencesTests {
    private func decoded<Value: Decodable>(_ type: Value.Type, _ json: String) throws -> Value {
        try JSONDecoder().decode(type, from: Data(json.utf8))
    }

    private func stored<Value: Codable>(_ value: Value) throws -> Value {
        try JSONDecoder().decode(Value.self, from: try JSONEncoder().encode(value))
    }

    @Test(
        arguments: [
            ("waiting for volume data on node a: another task there is still stopping", .awaitsVolume),
            ("waiting for volume data: it is not restored yet", .volumeNeedsPerson),
            (
                "waiting for volume d: d is on a, b. Choose a node with 'clusterctl volume bind x.1 NODE'",
                .volumeNeedsPerson
            ),
            ("waiting for the other services of the stack, which may share its volumes", .awaitsStack),
            ("waiting for low.1 to stop, of lower priority", .displacing),
            ("displaced by high.1, priority 90 over 10", .displaced),
            ("volume data stays on node a: down", .leftData),
            ("task: non-zero exit (137): out of memory", .outOfMemory),
            ("task: non-zero exit (137): the host was restarted, exit code unknown", .lost),
            ("task: stopped before it was done", .lost),
            ("the container was lost while the node was down", .lost),
            ("task: non-zero exit (1)", .exited),
            ("no suitable node", nil),
        ] as [(String, TaskReason?)])
    func errorOfAReleasedTaskHasItsReason(error: String, reason: TaskReason?) throws {
        #expect(try stored(TaskStatus(timestamp: .zero, state: .failed, error: error)).reason == reason)
    }

    @Test(
        arguments: [
            ("joined", .joined), ("not heard of since the leader changed", .leaderChanged),
            ("clusterd was stopped, its tasks keep running", .daemonStopped), ("left the cluster", .left),
            ("heartbeat failure", nil),
        ] as [(String, NodeReason?)])
    func messageOfAReleasedNodeHasItsReason(message: String, reason: NodeReason?) throws {
        #expect(try decoded(NodeStatus.self, #"{"State": "down", "Message": "\#(message)"}"#).reason == reason)
    }

    @Test func statedReasonCountsWhateverTheWordsAndEndsWithThem() throws {
        var status = TaskStatus(timestamp: .zero, state: .pending, error: "displaced by other words")
        status.reason = .awaitsVolume
        #expect(try stored(status).reason == .awaitsVolume)
        status.error = "no suitable node"
        #expect(status.reason == nil)
    }

    @Test func reasonOfALaterVersionIsKept() throws {
        let status = try decoded(NodeStatus.self, #"{"State": "down", "Message": "joined", "Reason": "later"}"#)
        #expect(try stored(status).reason?.rawValue == "later")
    }

    @Test func onlyAnAutomaticRollbackHasAFailure() throws {
        let service = Service(
            id: "web", createdAt: .zero, spec: try decoded(ServiceSpec.self, #"{"TaskTemplate": {}}"#))
        let version = { ServiceVersion(of: service, number: 1, createdAt: .zero, author: nil, reason: $0) }
        #expect(version("rollback due to failure or early termination of task t1").updateFailure?.taskID == "t1")
        #expect(
            version("rollback because 9 of 10 requests failed").updateFailure
                == .init("because 9 of 10 requests failed"))
        #expect(["rollback", "rollback to 3", "updated"].allSatisfy { version($0).updateFailure == nil })
        var reworded = version("taken back")
        reworded.updateFailure = .init("why", taskID: "t2")
        #expect(try stored(reworded).updateFailure?.taskID == "t2")
    }

    @Test func flagsAreReadFromReleasedSentencesAndOutliveARewording() throws {
        var upstream = try decoded(
            StackSettings.Upstream.self, #"{"URL": "u", "IntervalSeconds": 60, "Problem": "commit 1a has failed: x"}"#)
        var update = UpdateStatus(state: "updating", message: "update in progress")
        var status = TaskStatus(timestamp: .zero, state: .starting, message: "waiting for the container to be healthy")
        var step = ServicePlan.Step(.wait, "db.1", reason: "waiting for volume data")
        let flags = { [upstream.hasCommitFailed, update.isRoutine, status.awaitsHealth, step.namesWait] }
        #expect(flags() == [true, true, true, true])
        upstream.problem = "other words"
        update.message = "other words"
        status.message = "other words"
        step.reason = "other words"
        #expect(flags() == [false, false, false, false])
        upstream.hasCommitFailed = true
        update.isRoutine = true
        status.awaitsHealth = true
        step.namesWait = true
        #expect(try stored(upstream).hasCommitFailed && stored(update).isRoutine)
        #expect(try stored(status).awaitsHealth && stored(step).namesWait)
    }
}
