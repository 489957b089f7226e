import Platform

/// A template in Go's syntax, ready to be rendered as often as its data changes.
package struct TextTemplate: Sendable {
    let nodes: [TemplateNode]
    private let dialect: TemplateDialect

    /// - Throws: `TemplateMistake`
    package init(_ text: String, _ dialect: TemplateDialect) throws(TemplateMistake) {
        nodes = try TemplateParser.nodes(of: text, dialect)
        self.dialect = dialect
    }

    /// The template's output.
    ///
    /// - Parameter dot: the value of `.` and `$` at the beginning.
    /// - Throws: `TemplateMistake` that names the place where a value is wrong.
    package func render(dot: TemplateValue, in context: (any TemplateContext)? = nil) throws(TemplateMistake) -> String
    {
        var rendering = TemplateRendering(context: context, dot: dot, dialect: dialect)
        try rendering.write(nodes)
        return rendering.output
    }
}

/// One pass through a template.
private struct TemplateRendering {
    private let context: (any TemplateContext)?
    private var work = 0
    /// The place of the last expression, for messages about limits.
    private var place = TemplatePlace()
    private(set) var output = ""
    private let dialect: TemplateDialect
    private var dot: TemplateValue
    private var variables: [(name: String, value: TemplateValue)]

    init(context: (any TemplateContext)?, dot: TemplateValue, dialect: TemplateDialect) {
        self.context = context
        self.dialect = dialect
        self.dot = dot
        variables = [("", dot)]
    }

    mutating func write(_ nodes: [TemplateNode]) throws(TemplateMistake) {
        let outside = variables.count
        defer { variables.removeLast(variables.count - outside) }
        for node in nodes {
            switch node {
            case .text(let text): try append(text)
            case .output(let expression):
                let value = try value(of: expression)
                let text = try placed(expression.place) { () throws(TemplateProblem) -> String in
                    if let text = dialect.printed(value) { return text }
                    return try value.printed()
                }
                try append(text)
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

    private mutating func append(_ text: String) throws(TemplateMistake) {
        try charge(.text(text))
        output += text
        guard output.utf8.count > dialect.outputBytes else { return }
        throw TemplateMistake(place: place, message: "the output is longer than \(dialect.outputBytes >> 10) KiB")
    }

    private mutating func charge(_ value: TemplateValue) throws(TemplateMistake) {
        guard let limit = dialect.work else { return }
        work += value.size + variables.count
        if work > limit { throw TemplateMistake(place: place, message: "the template exceeds the computation limit") }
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
    private mutating func value(of expression: TemplateExpression, prefersMember: Bool = false) throws(TemplateMistake)
        -> TemplateValue
    {
        place = expression.place
        let result = try evaluate(expression, prefersMember: prefersMember)
        try charge(result)
        return result
    }

    private mutating func evaluate(_ expression: TemplateExpression, prefersMember: Bool) throws(TemplateMistake)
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
            return try placed(expression.place) { () throws(TemplateProblem) in try function.body(values, context) }
        }
    }

    private func placed<Value>(
        _ place: TemplatePlace, _ body: () throws(TemplateProblem) -> Value
    ) throws(TemplateMistake) -> Value {
        do { return try body() } catch { throw TemplateMistake(place: place, message: error.message) }
    }
}
