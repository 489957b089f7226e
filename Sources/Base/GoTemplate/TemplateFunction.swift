/// A function that templates can call.
package struct TemplateFunction: Sendable {
    /// Computes the result from the arguments.
    package typealias Body =
        @Sendable ([TemplateValue], (any TemplateContext)?) throws(TemplateProblem) -> TemplateValue

    /// How many it takes.
    var arguments: ClosedRange<Int>
    /// For messages: `a key`, `two numbers`.
    var usage: String
    /// Whether its arguments are the members of a row's object, where the row has columns of the same names.
    var prefersMembers: Bool
    var body: Body

    package init(_ arguments: ClosedRange<Int>, _ usage: String, prefersMembers: Bool = false, _ body: @escaping Body) {
        self.arguments = arguments
        self.usage = usage
        self.prefersMembers = prefersMembers
        self.body = body
    }

    /// A function that reads the context of the rendering.
    package init<Context: TemplateContext>(
        _ arguments: ClosedRange<Int>, _ usage: String, reading: Context.Type,
        _ body: @escaping @Sendable ([TemplateValue], Context) throws(TemplateProblem) -> TemplateValue
    ) {
        self.init(arguments, usage) { (values, context) throws(TemplateProblem) -> TemplateValue in
            guard let context = context as? Context else { throw TemplateProblem("this function cannot be used here") }
            return try body(values, context)
        }
    }

    /// A function that changes one text.
    package static func text(_ body: @escaping @Sendable (String) -> String) -> TemplateFunction {
        TemplateFunction(1...1, "a text") { (arguments, _) throws(TemplateProblem) -> TemplateValue in
            .text(body(try arguments[0].text()))
        }
    }
}

/// Data that the functions of a dialect read during one rendering.
package protocol TemplateContext: SendableMetatype {}
