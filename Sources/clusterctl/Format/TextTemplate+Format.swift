import APIClient
import GoTemplate

/// Templates of `--format`, such as `{{.ID}}\t{{.Spec.Name}}` or `{{json .}}`.
extension TextTemplate {
    /// - Throws: `UsageError` that names the place of a mistake.
    init(format text: String) throws(UsageError) {
        do { try self.init(text, .format) } catch { throw UsageError("--format: \(error)") }
    }

    /// The text for one object.
    ///
    /// - Parameter cells: the columns of the object's table row, by field name.
    /// - Throws: `UsageError`, such as for a field that is neither a column nor a member of the object.
    func line(cells: [String: String], object: JSONValue) throws(UsageError) -> String {
        do { return try render(dot: .row(TemplateValue(object), cells: cells)) } catch {
            throw UsageError("--format: \(error)")
        }
    }
}

extension TemplateDialect {
    /// The argument of `--format`. Lists and objects are printed as JSON.
    fileprivate static let format = TemplateDialect(
        functions: TemplateFunction.valueFunctions.merging(["json": .json]) { $1 },
        outputBytes: TextTemplate.Limits.output, work: nil, isArgument: true
    ) { value in
        switch value {
        case .list, .map, .number, .row: value.json.compact
        default: nil
        }
    }
}
