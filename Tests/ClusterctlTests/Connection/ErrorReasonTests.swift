import DockerAPI
import Testing

@testable import APIClient
@testable import clusterctl

/// What the command knows of an error that the daemon answered with.
@Suite struct ErrorReasonTests {
    @Test(arguments: ErrorReason.allCases) func theReasonCountsWhateverTheMessageSays(reason: ErrorReason) {
        let error = EngineError(status: 400, message: "update out of sequence", reason: reason.rawValue)
        #expect(error.reason == reason)
    }

    @Test func aReasonOfALaterVersionIsNone() {
        #expect(EngineError(status: 500, message: "update out of sequence", reason: "later").reason == nil)
    }

    @Test(
        "Docker sends a message alone",
        arguments: [
            (500, "rpc error: code = Unknown desc = update out of sequence", .outOfSequence),
            (503, "This node is not a swarm manager. Worker nodes can't be used", .notAManager),
            (503, "The swarm does not have a leader. It's possible that too few managers are online.", .noLeader),
            (404, "service web not found", .noSuchService), (404, "task 1 not found", .noSuchTask),
            (404, "page not found", nil), (400, "service web not found", nil), (500, "disk full", nil),
        ] as [(Int, String, ErrorReason?)])
    func messages(_ status: Int, _ message: String, _ reason: ErrorReason?) {
        #expect(EngineError(status: status, message: message).reason == reason)
    }
}
