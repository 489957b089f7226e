/// The functions and limits of one use of templates.
package struct TemplateDialect: Sendable {
    let functions: [String: TemplateFunction]
    let outputBytes: Int
    let work: Int?
    let isArgument: Bool
    let printed: @Sendable (TemplateValue) -> String?

    /// - Parameters:
    ///   - functions: those beside Go's built-in ones, by name.
    ///   - work: the sum of the sizes of all values that one rendering may compute. Templates that run in the daemon need a limit.
    ///   - isArgument: whether `\t` and `\n` are escapes in the text, and field names may have signs (`.Labels.my-label`).
    ///   - printed: the output for a value; nil for Go's.
    package init(
        functions: [String: TemplateFunction], outputBytes: Int, work: Int?, isArgument: Bool = false,
        printed: @escaping @Sendable (TemplateValue) -> String? = { _ in nil }
    ) {
        self.functions = TemplateFunction.builtIn.merging(functions) { $1 }
        self.outputBytes = outputBytes
        self.work = work
        self.isArgument = isArgument
        self.printed = printed
    }
}
