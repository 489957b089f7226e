/// Receives the progress of a build. An instruction is identified by its index in the graph.
protocol BuildListener: Sendable {
    /// Its step has all that it needs, and begins.
    func begin(_ instruction: Int)
    /// An earlier build has made the same.
    func foundInCache(_ instruction: Int) async
    func runs(in container: String, _ instruction: Int) async
    /// A program's output, and whatever else its user shall read.
    func say(_ text: String, _ instruction: Int) async
    func finish(_ instruction: Int)
    func fail(_ instruction: Int, _ error: any Error)
}

extension BuildProgress: BuildListener {
    func begin(_ instruction: Int) {}
    func foundInCache(_ instruction: Int) async { await say(" ---> Using cache\n", instruction) }
    func runs(in container: String, _ instruction: Int) async {
        await say(" ---> Running in \(container.prefix(12))\n", instruction)
    }
    func fail(_ instruction: Int, _ error: any Error) { fail(instruction) }
}
