/// One line of the streams in which the Engine API tells of long work (Docker's `jsonmessage`).
struct ProgressLine: Encodable, Sendable {
    /// Characters between the brackets of a bar.
    private static let barWidth = 50

    /// How much of something is done, in bytes.
    struct Detail: Encodable, Sendable {
        var current: Int64?
        var total: Int64?
    }

    /// Why the work ended.
    struct Failure: Encodable, Sendable {
        var message: String
    }

    var status: String?
    /// The subject of the line: a later line of the same ID replaces it on a terminal.
    var id: String?
    var progressDetail: Detail?
    /// The bar, for clients that draw none.
    var progress: String?
    var errorDetail: Failure?
    var error: String?

    init(_ status: String, id: String? = nil) {
        self.status = status
        self.id = id
        if id != nil { progressDetail = Detail() }
    }

    /// A bar that grows.
    init(_ status: String, id: String, _ current: Int64, of total: Int64) {
        self.status = status
        self.id = id
        progressDetail = Detail(current: current, total: total)
        let full = total > 0 ? Int(min(Double(current) / Double(total), 1) * Double(Self.barWidth)) : 0
        let arrow = full < Self.barWidth ? ">" : ""
        let bar = String(repeating: "=", count: full) + arrow
        progress =
            "[" + bar + String(repeating: " ", count: Self.barWidth - full - arrow.utf8.count) + "] "
            + "\(Self.size(current))/\(Self.size(total))"
    }

    init(failure message: String) {
        errorDetail = Failure(message: message)
        error = message
    }

    /// As docker writes sizes: four digits at most.
    private static func size(_ bytes: Int64) -> String {
        let units = ["B", "kB", "MB", "GB", "TB"]
        var (value, unit) = (Double(bytes), 0)
        while value >= 1000, unit < units.count - 1 { (value, unit) = (value / 1000, unit + 1) }
        guard unit > 0 else { return "\(bytes)B" }
        let digits = value < 10 ? 1000.0 : value < 100 ? 100 : 10
        let rounded = (value * digits).rounded() / digits
        return (rounded == rounded.rounded() ? "\(Int(rounded))" : "\(rounded)") + units[unit]
    }
}
