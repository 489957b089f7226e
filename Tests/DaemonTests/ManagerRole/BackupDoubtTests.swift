import HTTP
import Testing

@testable import Daemon
@testable import Raft

/// A backup of a state that is known to be wrong looked like any other.
@Suite struct BackupDoubtTests {
    @Test func stateThatDiffersIsBackedUpOnlyWhereThereIsNoLeader() throws {
        var status = RaftNode.Status()
        status.leader = NodeID(2)
        let sound = try ManagerRole.doubt(about: status)
        #expect(sound == nil)
        status.divergence = Divergence(index: 7)
        let error = #expect(throws: HTTPError.self) { try ManagerRole.doubt(about: status) }
        #expect(error?.status == .serviceUnavailable)
        status.leader = nil
        let alone = try ManagerRole.doubt(about: status)
        #expect(alone?.contains("differs from the others") == true)
    }
}
