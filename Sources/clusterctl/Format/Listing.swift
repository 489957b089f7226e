import APIClient
import Platform

/// A list of objects of one kind, printed in whichever format is wanted.
struct Listing {
    /// A column of the table; `field` is its name in templates.
    struct Column {
        var header: String
        var field: String
    }

    struct Row {
        /// Cells, one for each column.
        var cells: [String]
        var object: JSONValue
        /// The whole id, where the table shows a shortened one.
        var id: String
        /// Stands behind the first cell in tables.
        var mark = ""
    }

    var columns: [Column]
    var rows: [Row]
    /// The fields that a table never cuts, because users type and paste them.
    var wholeFields: Set<String> = ["ID"]
    /// The fields that a table leaves out, in this order, while it cannot be cut to its width.
    var spareFields: [String] = []

    /// - Parameter columns: pairs of header and field name.
    init(_ columns: KeyValuePairs<String, String>, rows: [Row] = []) {
        self.columns = columns.map { Column(header: $0.key, field: $0.value) }
        self.rows = rows
    }

    /// Columns that are chosen at run time.
    init(columns: [Column], rows: [Row]) {
        self.columns = columns
        self.rows = rows
    }

    /// Columns as somebody else named them.
    init(titles: [String], rows: [Row]) {
        columns = titles.map { Column(header: $0, field: $0) }
        self.rows = rows
    }

    /// - Parameter width: what a table is cut to; nil if nobody looks at it.
    func text(_ format: OutputFormat, width: Int? = nil) throws(UsageError) -> String {
        switch format {
        case .table: return table(width: width, leavingOut: 0)
        case .json: return JSONValue.array(rows.map(\.object)).pretty + "\n"
        case .template(let template): return try template.text(of: self)
        }
    }

    private func table(width: Int?, leavingOut count: Int) -> String {
        let shown = columns.indices.filter { !spareFields.prefix(count).contains(columns[$0].field) }
        var result = Table(shown.map { .init(columns[$0].header, isWhole: wholeFields.contains(columns[$0].field)) })
        for row in rows { result.add(shown.map { (row.cells.dropFirst($0).first ?? "") + ($0 == 0 ? row.mark : "") }) }
        let text = result.render(width: width)
        guard let width, count < spareFields.count, text.lines.contains(where: { Terminal.columns(String($0)) > width })
        else { return text }
        return table(width: width, leavingOut: count + 1)
    }

    /// Only the ids, for scripts.
    var ids: String { rows.map { $0.id + "\n" }.joined() }
}
