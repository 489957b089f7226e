import Platform

/// The fields that a template names, found without rendering it.
extension TextTemplate {
    /// The names of all fields at any depth. `isTested` is true in the subject of `if`, `with` and `range`.
    package var fields: [(name: String, isTested: Bool)] { nodes.flatMap(\.fields) }

    /// The template's text, with a heading in the place of each action.
    ///
    /// - Parameter heading: returns the heading for the last field that an action names.
    package func headings(_ heading: (String) -> String) -> String { nodes.map { $0.headings(heading) }.joined() }
}

extension TemplateNode {
    fileprivate var fields: [(name: String, isTested: Bool)] {
        switch self {
        case .text: []
        case .output(let expression), .assignment(_, let expression, _): expression.fields.map { ($0, false) }
        case .block(let block):
            block.subject.fields.map { ($0, true) } + (block.body + block.otherwise).flatMap(\.fields)
        }
    }

    fileprivate func headings(_ heading: (String) -> String) -> String {
        switch self {
        case .text(let text): return text
        case .assignment: return ""
        case .output(let expression): return expression.fields.last.map(heading) ?? ""
        case .block(let block):
            let inner = block.body.map { $0.headings(heading) }.joined()
            return inner.contains(byte: "\t") ? inner : Self.output(block.subject).headings(heading)
        }
    }
}

extension TemplateExpression {
    fileprivate var fields: [String] {
        switch kind {
        case .literal, .dot, .variable: []
        case .field(let base, let name): base.fields + [name]
        case .call(_, let arguments): arguments.flatMap(\.fields)
        }
    }
}
