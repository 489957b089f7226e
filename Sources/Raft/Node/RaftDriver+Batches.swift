/// Several commands in one entry. The core, the log and the messages then work once for all of them.
extension RaftDriver {
    /// Takes commands in their order, in as few entries as the state machine allows. Each gets its own outcome.
    package func propose(together proposals: [(bytes: [UInt8], token: UInt64)]) {
        let commands = proposals.map { $0.bytes }
        var start = 0
        while start < commands.count {
            let batch = isDiskFull || core.divergence != nil ? nil : batching?.batch(commands[start...])
            let taken = proposals[start..<start + (batch?.count ?? 1)]
            start = taken.endIndex
            guard let batch, let index = try? core.propose([batch.command], at: now) else {
                // Near a limit, some commands may still be accepted.
                for (bytes, token) in taken { propose(bytes, token: token) }
                continue
            }
            let deadline = now + settings.answerTimeout
            for (place, proposal) in taken.enumerated() {
                waiters.add(index, core.term, proposal.token, placeInBatch: place, until: deadline)
            }
        }
    }

    /// Counts the further commands of applied batches towards the next snapshot.
    func countBatchedCommands(in entries: [Entry]) {
        guard let batching else { return }
        for entry in entries where entry.kind == .command {
            batchedCommands += UInt64(clamping: batching.commandCount(in: entry.data) - 1)
        }
    }
}
