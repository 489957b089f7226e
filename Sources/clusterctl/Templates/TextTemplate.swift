import APIClient
import Platform

/// A template in Go's syntax, ready to be rendered as often as its data changes.
struct TextTemplate: Sendable {
    enum Limits {
        static let source = 4 << 20
        static let output = 64 << 20
    }

    private let nodes: [TemplateNode]
    private let dialect: TemplateDialect

    /// - Throws: `TemplateMistake`
    init(_ text: String, _ dialect: TemplateDialect = .file) throws(TemplateMistake) {
        nodes = try TemplateParser.nodes(of: text, dialect)
        self.dialect = dialect
    }

    /// - Parameters:
    ///   - reads: the data, and afterwards what was asked for.
    ///   - dot: the value of `.` and `$` at the beginning.
    /// - Returns: nil if some of that is not there yet.
    /// - Throws: `TemplateMistake` that names the place where a value is wrong.
    func render(_ reads: TemplateReads, dot: TemplateValue = .null) throws(TemplateMistake) -> String? {
        var rendering = TemplateRendering(reads: reads, dot: dot, dialect: dialect)
        do {
            try rendering.write(nodes)
        } catch {
            // A value may be wrong only because what it comes from is not there yet.
            if reads.isComplete { throw error }
        }
        return reads.isComplete ? rendering.output : nil
    }
}

/// One pass through a template.
private struct TemplateRendering {
    let reads: TemplateReads
    private(set) var output = ""
    private let dialect: TemplateDialect
    private var dot: TemplateValue
    private var variables: [(name: String, value: TemplateValue)]

    init(reads: TemplateReads, dot: TemplateValue, dialect: TemplateDialect) {
        self.reads = reads
        self.dialect = dialect
        self.dot = dot
        variables = [("", dot)]
    }

    mutating func write(_ nodes: [TemplateNode]) throws(TemplateMistake) {
        let outside = variables.count
        defer { variables.removeLast(variables.count - outside) }
        for node in nodes {
            switch node {
            case .text(let text): output += text
            case .output(let expression):
                let value = try value(of: expression)
                output += try placed(expression.place) { () throws(TemplateProblem) in try printed(value) }
                guard output.utf8.count <= TextTemplate.Limits.output else {
                    throw TemplateMistake(
                        place: expression.place,
                        message: "the output is longer than \(TextTemplate.Limits.output >> 20) MB")
                }
            case .assignment(let name, let expression, let isNew):
                let value = try value(of: expression)
                if !isNew, let place = variables.lastIndex(where: { $0.name == name }) {
                    variables[place].value = value
                } else {
                    variables.append((name, value))
                }
            case .block(let block): try write(block)
            }
        }
    }

    private func printed(_ value: TemplateValue) throws(TemplateProblem) -> String {
        switch (dialect, value) {
        case (.format, .list), (.format, .map), (.format, .number): value.json.compact
        default: try value.printed()
        }
    }

    private mutating func write(_ block: TemplateBlock) throws(TemplateMistake) {
        let subject = try value(of: block.subject, prefersMember: block.kind == .range)
        let (outside, outerDot) = (variables.count, dot)
        defer {
            variables.removeLast(variables.count - outside)
            dot = outerDot
        }
        guard block.kind == .range else {
            if let name = block.variables.first { variables.append((name, subject)) }
            if subject.isTrue, block.kind == .with { dot = subject }
            return try write(subject.isTrue ? block.body : block.otherwise)
        }
        let entries: [(TemplateValue, TemplateValue)]
        switch subject.withoutColumns {
        case .null: entries = []
        case .list(let values): entries = values.enumerated().map { (.integer(Int64($0.offset)), $0.element) }
        case .map(let members), .record(let members):
            entries = members.sorted { $0.key < $1.key }.map { (.text($0.key), $0.value) }
        default:
            throw TemplateMistake(place: block.subject.place, message: "'range' needs a list, not \(subject.kind)")
        }
        if entries.isEmpty { return try write(block.otherwise) }
        for (key, value) in entries {
            dot = value
            // A single variable is the value.
            for (name, value) in zip(block.variables, block.variables.count == 2 ? [key, value] : [value]) {
                variables.append((name, value))
            }
            try write(block.body)
            variables.removeLast(variables.count - outside)
        }
    }

    /// - Parameter prefersMember: true where the value is taken apart, as `.Status` in `.Status.State`. The text of a column has no parts.
    private func value(of expression: TemplateExpression, prefersMember: Bool = false) throws(TemplateMistake)
        -> TemplateValue
    {
        switch expression.kind {
        case .literal(let value): return value
        case .dot: return dot
        case .variable(let name): return variables.last { $0.name == name }?.value ?? .null
        case .field(let base, let name):
            let base = try value(of: base, prefersMember: true)
            return try placed(expression.place) { () throws(TemplateProblem) in
                try base.field(name, prefersMember: prefersMember)
            }
        case .call(let function, let arguments):
            var values: [TemplateValue] = []
            for argument in arguments { values.append(try value(of: argument, prefersMember: function.prefersMembers)) }
            return try placed(expression.place) { () throws(TemplateProblem) in try function.body(values, reads) }
        }
    }

    private func placed<Value>(
        _ place: TemplatePlace, _ body: () throws(TemplateProblem) -> Value
    ) throws(TemplateMistake) -> Value {
        do { return try body() } catch { throw TemplateMistake(place: place, message: error.message) }
    }
}
