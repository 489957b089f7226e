import Dockerfile
import Platform

/// Reports the steps of a graph to BuildKit's clients, under the names that BuildKit gives them.
struct GraphTrace: BuildListener {
    private let trace: BuildTrace
    /// For each instruction; nil for those that only say something about the image.
    private let steps: [BuildTrace.Step?]

    init(_ graph: BuildGraph, _ file: Dockerfile, _ trace: BuildTrace) {
        self.trace = trace
        var stages: [(name: String, instructions: [Int])] = []
        for (place, instruction) in graph.instructions.enumerated() {
            if let number = file.stages.firstIndex(where: { $0.line.number == instruction.line }) {
                stages.append((file.stages[number].base.name ?? "stage-\(number)", [place]))
            } else if instruction.step != nil, !stages.isEmpty {
                stages[stages.count - 1].instructions.append(place)
            }
        }
        var steps = [BuildTrace.Step?](repeating: nil, count: graph.instructions.count)
        for stage in stages {
            let prefix = stages.count == 1 ? "" : "\(stage.name) "
            for (number, place) in stage.instructions.enumerated() {
                let text = graph.instructions[place].text
                steps[place] = trace.add("[\(prefix)\(number + 1)/\(stage.instructions.count)] \(text)")
            }
        }
        self.steps = steps
    }

    func begin(_ instruction: Int) { if let step = steps[instruction] { trace.begin(step) } }

    func foundInCache(_ instruction: Int) async {
        if let step = steps[instruction] { trace.end(step, wasCached: true) }
    }

    func runs(in container: String, _ instruction: Int) async {}

    func say(_ text: String, _ instruction: Int) async {
        if let step = steps[instruction] { await trace.say(text, in: step) }
    }

    func finish(_ instruction: Int) { if let step = steps[instruction] { trace.end(step) } }

    func fail(_ instruction: Int, _ error: any Error) {
        if let step = steps[instruction] { trace.end(step, error: error) }
    }
}
