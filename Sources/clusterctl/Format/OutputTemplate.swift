import APIClient
import GoTemplate
import Platform
import Synchronization

/// A template of `--format`, such as `{{json .}}` or `table {{.ID}}\t{{.Spec.Name}}`.
final class OutputTemplate: Sendable {
    private let template: TextTemplate
    private let isTable: Bool
    private let hasStreamBegun = Atomic(false)

    /// - Throws: `UsageError` that names the place of a mistake.
    init(_ text: String) throws(UsageError) {
        let columns = text.after(bytes: "table").flatMap { " {".contains($0.first ?? "-") ? String($0).trimmed : nil }
        isTable = columns != nil
        do { template = try TextTemplate(columns ?? text, .format) } catch { throw UsageError("--format: \(error)") }
    }

    /// One line for each row, each with its line break.
    ///
    /// - Throws: `UsageError`, such as for a field that no object has and that is not known to be optional.
    func text(of listing: Listing) throws(UsageError) -> String {
        let optional = template.fields.filter { name, isTested in
            isTested || listing.rows.contains { $0.object[name] != nil } || OptionalMembers.contains(name)
        }
        let lines = try listing.rows.map { row throws(UsageError) in
            let cells = Dictionary(zip(listing.columns.map(\.field), row.cells)) { first, _ in first }
            return try render(row.object, cells: cells, optional: optional.map(\.name))
        }
        return isTable ? table(of: lines, listing.columns).render() : lines.map { $0 + "\n" }.joined()
    }

    /// The line for the next object of a stream, without a line break. All fields are optional, because later objects may have them.
    ///
    /// - Parameter isHarmless: whether control characters are replaced, as they always are in a table.
    func line(streaming object: JSONValue, isHarmless: Bool = false) throws(UsageError) -> String {
        let line = try render(object, cells: [:], optional: template.fields.map(\.name))
        guard isTable else { return isHarmless ? Terminal.harmless(line) : line }
        let hasHeadings = !hasStreamBegun.exchange(true, ordering: .relaxed)
        return table(of: [line], []).render().split(byte: "\n").dropFirst(hasHeadings ? 0 : 1).joined(separator: "\n")
    }

    private func render(_ object: JSONValue, cells: [String: String], optional: [String]) throws(UsageError) -> String {
        do { return try template.render(dot: .row(TemplateValue(object), cells: cells, optional: Set(optional))) } catch
        {
            throw UsageError("--format: \(error)")
        }
    }

    private func table(of lines: [String], _ columns: [Listing.Column]) -> Table {
        let headings = template.headings { name in columns.first { $0.field == name }?.header ?? name.uppercased() }
        let rows = ([headings] + lines).map { $0.split(byte: "\t", omittingEmptySubsequences: false).map(String.init) }
        let missing = (rows.map(\.count).max() ?? 0) - rows[0].count
        var table = Table(rows[0] + Array(repeating: "", count: missing))
        for row in rows.dropFirst() { table.add(row) }
        return table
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
