public import Platform
internal import Synchronization

extension RaftNode {
    private static let readPause: Duration = .milliseconds(50)

    /// Waits until the state shows all that earlier leaders have committed. Returns false if this member loses the term first.
    ///
    /// It also waits through a stall of the disk. `status` shows a follower then, but `roleChanges` reports neither the stall nor its end.
    public func catchUp(asLeaderOf term: Term, on time: any TimeSource) async -> Bool {
        var leads: Bool { shared.withLock { $0.status.role == .leader && $0.status.term == term } }
        while leads, !Task.isCancelled {
            if (try? await readIndex()) != nil { return leads }
            try? await time.sleep(for: Self.readPause)
        }
        return false
    }
}
