import Synchronization

/// The output of a build in the order of its instructions, although their steps may run at the same time: the output of
/// a later one waits for its turn.
final class BuildProgress: BuildOutput {
    private struct Instruction {
        var title: String
        var texts: [String] = []
        var bytes = 0
        /// Whether the beginning of `texts` was left out.
        var isClipped = false
        var isOver = false
        /// Its title was said.
        var isShown = false
    }

    private struct State {
        var instructions: [Instruction]
        /// The instruction whose output is passed on.
        var current = -1
        /// To be sent now.
        var ready: [String] = []
        var readyBytes = 0
        var hasEnded = false
        /// Whether the reader has left.
        var isAbandoned = false
        var reader: CheckedContinuation<Void, Never>?
        var writers: [CheckedContinuation<Void, Never>] = []

        mutating func say(_ text: String) {
            ready.append(text)
            readyBytes += text.utf8.count
        }

        /// Says all that an instruction has said so far.
        mutating func show(_ number: Int) {
            if !instructions[number].isShown { say(instructions[number].title) }
            instructions[number].isShown = true
            if instructions[number].isClipped { say("[output clipped]\n") }
            instructions[number].isClipped = false
            for text in instructions[number].texts { say(text) }
            instructions[number].texts = []
            instructions[number].bytes = 0
        }

        /// Keeps what an instruction says before its turn. If that is too much, the end counts: it says why a step fails.
        mutating func keep(_ text: String, _ number: Int) {
            if instructions[number].bytes >= BuildProgress.limit {
                instructions[number].texts.removeFirst((instructions[number].texts.count + 1) / 2)
                instructions[number].bytes = instructions[number].texts.reduce(0) { $0 + $1.utf8.count }
                instructions[number].isClipped = true
            }
            instructions[number].texts.append(text)
            instructions[number].bytes += text.utf8.count
        }

        mutating func advance() {
            while current < 0 || (current < instructions.count && instructions[current].isOver) {
                current += 1
                if current < instructions.count { show(current) }
            }
        }

        mutating func wakeAll() -> [CheckedContinuation<Void, Never>] {
            defer { (writers, reader) = ([], nil) }
            return writers + (reader.map { [$0] } ?? [])
        }
    }

    /// Bytes that one instruction may have waiting. Then the program of the current one waits.
    private static let limit = 1 << 20

    private let state: Mutex<State>

    /// - Parameter instructions: what is said when each begins.
    init(_ instructions: [String]) {
        var state = State(instructions: instructions.map { Instruction(title: $0) })
        state.advance()
        self.state = Mutex(state)
    }

    private func change(_ body: (inout State) -> Void) {
        let waiting = state.withLock { state in
            body(&state)
            return state.wakeAll()
        }
        for continuation in waiting { continuation.resume() }
    }

    /// Says something about an instruction; waits while the reader has too much of the current one to read. Others never wait: the current one
    /// may need what their steps hold, the lock of a cache or a place among those that run.
    func say(_ text: String, _ number: Int) async {
        while true {
            let isTaken = state.withLock { state -> Bool in
                if state.isAbandoned { return true }
                guard state.current == number else {
                    state.keep(text, number)
                    return true
                }
                guard state.readyBytes < Self.limit else { return false }
                state.say(text)
                return true
            }
            if isTaken { return change { _ in } }
            await withCheckedContinuation { continuation in
                let goesOn = state.withLock { state in
                    if state.isAbandoned || state.current != number || state.readyBytes < Self.limit { return true }
                    state.writers.append(continuation)
                    return false
                }
                if goesOn { continuation.resume() }
            }
        }
    }

    /// Ends an instruction.
    func finish(_ number: Int) {
        change { state in
            state.instructions[number].isOver = true
            state.advance()
        }
    }

    /// Shows at once what an instruction has said that has failed.
    func fail(_ number: Int) { change { $0.show(number) } }

    /// Ends the output.
    func end() { change { $0.hasEnded = true } }

    /// Notes that the reader has left.
    func abandon() { change { $0.isAbandoned = true } }

    /// The next output, as soon as there is some; nil at the end.
    func next() async -> String? {
        while true {
            let (text, hasEnded, writers) = state.withLock { state in
                defer { (state.ready, state.readyBytes) = ([], 0) }
                let writers = state.ready.isEmpty ? [] : state.writers
                if !state.ready.isEmpty { state.writers = [] }
                return (state.ready.joined(), state.hasEnded || state.isAbandoned, writers)
            }
            for writer in writers { writer.resume() }
            if !text.isEmpty { return text }
            if hasEnded { return nil }
            await withCheckedContinuation { continuation in
                let isReady = state.withLock { state in
                    if !state.ready.isEmpty || state.hasEnded || state.isAbandoned { return true }
                    state.reader = continuation
                    return false
                }
                if isReady { continuation.resume() }
            }
        }
    }
}
