/// A part of a template.
indirect enum TemplateNode: Sendable {
    case text(String)
    case output(TemplateExpression)
    /// `{{ $name := ... }}`, or `=` for one that exists.
    case assignment(String, TemplateExpression, isNew: Bool)
    case block(TemplateBlock)
}

/// `if`, `with` and `range`.
struct TemplateBlock: Sendable {
    enum Kind: String, Sendable { case `if`, with, range }

    var kind: Kind
    /// Declared by `$x :=`; `range` has up to two.
    var variables: [String] = []
    var subject: TemplateExpression
    var body: [TemplateNode] = []
    var otherwise: [TemplateNode] = []
}

/// An expression with a value.
struct TemplateExpression: Sendable {
    indirect enum Kind: Sendable {
        case literal(TemplateValue)
        case dot
        case variable(String)
        case field(TemplateExpression, String)
        case call(TemplateFunction, [TemplateExpression])
    }

    var kind: Kind
    var place: TemplatePlace
}
