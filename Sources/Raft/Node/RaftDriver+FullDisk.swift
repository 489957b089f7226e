/// A member with a full disk. It answers reads and votes, and writes what fits into the newest segment, which has its
/// space already.
extension RaftDriver {
    private enum Limits {
        /// Between two rounds of asking all others to lead.
        static let successionInterval: Duration = .seconds(30)
        /// The part of the newest segment that is reserved for entries of elections and members: one part in so many.
        static let groupPart = 64
        /// More than an entry takes besides its command.
        static let entryBytes = 64
    }

    /// Whether a full disk keeps the member from writing.
    package var isDiskFull: Bool { log.isFull || !stalled.isEmpty }

    /// On a full disk, what is left of the newest segment is a reserve for the commands that the state machine names.
    func hasRoom(for command: [UInt8]) -> Bool {
        guard stalled.isEmpty else { return false }
        guard log.isFull else { return true }
        let bytes = unwrittenBytes + command.count + Limits.entryBytes
        guard stateMachine.mayUseReserve(command), log.hasRoom(for: bytes + settings.segmentBytes / Limits.groupPart)
        else { return false }
        unwrittenBytes = bytes
        return true
    }

    /// A leader with a full disk would refuse what the others have space for: it asks one after the other to lead. Those whose disks
    /// are full too do not heed it (`receive`).
    func findSuccessor() {
        guard isDiskFull else {
            askedSuccessors = []
            return
        }
        guard core.role == .leader, core.transferTarget == nil, now >= successionAt else { return }
        let others = core.reachable(at: now).filter { core.configuration.isVoter($0) && $0 != core.id }
        guard let next = others.first(where: { !askedSuccessors.contains($0) }) else {
            if !askedSuccessors.isEmpty { successionAt = now + Limits.successionInterval }
            askedSuccessors = []
            return
        }
        askedSuccessors.append(next)
        // A refusal is one of the moment: the next one is asked then.
        try? core.transferLeadership(to: next, at: now)
    }
}
