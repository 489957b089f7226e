/// Rows and columns of a terminal.
public struct TerminalSize: Codable, Sendable, Equatable {
    public var rows: UInt16
    public var columns: UInt16

    public init(rows: UInt16, columns: UInt16) {
        self.rows = rows
        self.columns = columns
    }

    /// Of the Engine API's `[height, width]`; nil for any other list, and for a terminal without size.
    init?(_ numbers: [Int]?) {
        guard let numbers, numbers.count == 2, let rows = UInt16(exactly: numbers[0]),
            let columns = UInt16(exactly: numbers[1]), rows > 0 || columns > 0
        else { return nil }
        self.init(rows: rows, columns: columns)
    }
}
