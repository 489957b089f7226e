import ControlAPI
import Model
import Platform

/// Searches the kept logs of several nodes side by side, and merges their answers by time. It holds one part of each answer.
struct LogSearcher: Sendable {
    /// The most nodes of one search.
    static let nodeLimit = 250

    private let api: ClusterAPI
    private let search: LogSearch
    private let nodes: [Node]

    init(_ api: ClusterAPI, _ search: LogSearch, on nodes: [Node]) {
        self.api = api
        self.search = search
        self.nodes = nodes
    }

    /// All lines at once, for a search with a limit.
    func collect() async -> (lines: [FoundLine], warnings: [String]) {
        var lines: [FoundLine] = []
        let warnings = try? await run { lines += $0 }
        return (lines, warnings ?? ["the search was cancelled"])
    }

    /// The hits in each of the search's steps.
    func count() async -> (counts: [Int], warnings: [String]) {
        let answers = await ask()
        var counts = Array(repeating: 0, count: search.steps ?? 0)
        for answer in answers {
            while answer.reached != nil { await answer.advance() }
            for (index, count) in zip(counts.indices, answer.counts) { counts[index] &+= count }
        }
        return (counts, warnings(of: answers))
    }

    /// Passes on lines as soon as no node can have an earlier one.
    ///
    /// - Returns: the nodes that did not answer, or not completely, each with the reason.
    func run(_ take: ([FoundLine]) async throws -> Void) async throws -> [String] {
        let answers = await ask()
        var merger = LogMerger<Int, Timestamp, FoundLine>(isReversed: search.isReversed) { $0.time }
        func merge(_ index: Int) {
            merger.add(answers[index].lines)
            merger[watermarkOf: index] = answers[index].reached
        }
        answers.indices.forEach(merge)
        var rest = Rest(hits: search.limit, context: search.context)
        while true {
            let due = Array(merger.takeDue().prefix { rest.admits($0) })
            if !due.isEmpty { try await take(due) }
            guard !rest.isUsedUp, let slowest = merger.slowestSources.min() else { return warnings(of: answers) }
            try Task.checkCancellation()
            await answers[slowest].advance()
            merge(slowest)
        }
    }

    /// The hits that a search may still pass on, and the lines of context after the last of them.
    private struct Rest {
        /// Nil for a search without a limit.
        var hits: Int?
        var context: Int

        var isUsedUp: Bool { hits == 0 && context == 0 }

        mutating func admits(_ line: FoundLine) -> Bool {
            guard hits == 0 else {
                if line.isContext != true { hits? -= 1 }
                return true
            }
            let isAdmitted = line.isContext == true && context > 0
            context = isAdmitted ? context - 1 : 0
            return isAdmitted
        }
    }

    private func ask() async -> [NodeSearch] {
        await withTaskGroup(of: NodeSearch.self) { group in
            for node in nodes.prefix(Self.nodeLimit) { group.addTask { await NodeSearch(search, on: node, api) } }
            return await group.reduce(into: []) { $0.append($1) }.sorted { $0.name < $1.name }
        }
    }

    private func warnings(of answers: [NodeSearch]) -> [String] {
        let rest = nodes.count - answers.count
        return answers.compactMap(\.warning)
            + (rest > 0 ? ["\(rest) nodes were not searched: a search queries at most \(Self.nodeLimit)"] : [])
    }
}
