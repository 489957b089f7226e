import Platform

/// A port such as `80`, or a range of them such as `8080-8082`.
struct PortRange: Equatable {
    /// Ports that one entry may stand for.
    static let longest = 1000

    let numbers: ClosedRange<UInt32>

    var count: Int { numbers.count }
    var text: String { count == 1 ? "\(numbers.lowerBound)" : "\(numbers.lowerBound)-\(numbers.upperBound)" }

    /// Nil for what is no port from 1 to 65535, nor a range of them. 0 alone stands for any port.
    init?(_ text: String) {
        let ends = text.split(byte: "-", omittingEmptySubsequences: false).map { UInt16($0) }
        guard ends.count <= 2, let first = ends[0], let last = ends.count == 2 ? ends[1] : first, first <= last,
            first > 0 || ends.count == 1
        else { return nil }
        numbers = UInt32(first)...UInt32(last)
    }
}
