/// A state machine that can apply several commands from one entry, each with its own result.
public protocol BatchingStateMachine: StateMachine {
    /// Joins the first `count` commands, at least two, into one; nil if the first needs an entry of its own.
    func batch(_ commands: ArraySlice<[UInt8]>) -> (command: [UInt8], count: Int)?

    /// Splits the result of a batch into those of its commands.
    func results(ofBatch result: [UInt8]) throws -> [[UInt8]]

    /// The number of commands in a batch; 1 for any other command.
    func commandCount(in command: [UInt8]) -> Int
}
