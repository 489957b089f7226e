/// How much of a container's output is kept: the options `max-size` and `max-file` of Docker's `json-file` driver.
public struct LogLimits: Codable, Sendable, Equatable {
    /// Why log options are refused.
    public enum Refusal: Error, Equatable, CustomStringConvertible {
        case invalid(String)
        /// The option's name.
        case unsupported(String)

        public var description: String {
            switch self {
            case .invalid(let text): text
            case .unsupported(let name): "the log option '\(name)' (only max-size and max-file)"
            }
        }
    }

    /// The most files that one container may keep.
    public static let maximumFiles = 100

    /// A file that has reached this size is followed by a new one.
    public var bytesPerFile: Int64
    /// How many files are kept, with the one that is being written.
    public var files: Int

    public init(bytesPerFile: Int64 = 10_000_000, files: Int = 3) {
        self.bytesPerFile = bytesPerFile
        self.files = files
    }

    /// Reads the options of a service. Those that are absent have their default.
    public init(options: [String: String]) throws(Refusal) {
        self.init()
        for (name, value) in options.sorted(by: { $0.key < $1.key }) {
            switch name {
            case "max-size":
                guard let bytes = Self.bytes(value), bytes > 0 else {
                    throw .invalid("max-size must be a positive number of bytes such as 10m, not '\(value.prefix(80))'")
                }
                bytesPerFile = bytes
            case "max-file":
                guard let files = Int(value), (1...Self.maximumFiles).contains(files) else {
                    throw .invalid(
                        "max-file must be a number from 1 to \(Self.maximumFiles), not '\(value.prefix(80))'")
                }
                self.files = files
            default: throw .unsupported(String(name.prefix(80)))
            }
        }
    }

    /// The options that say the same.
    public var options: [String: String] { ["max-size": "\(bytesPerFile)", "max-file": "\(files)"] }

    /// Bytes of `512k`, `10 MB` or `1.5g`: units count by 1,000, as in Docker (`units.FromHumanSize`).
    private static func bytes(_ text: String) -> Int64? {
        guard text.utf8.count <= 32 else { return nil }
        let digits = text.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        guard let number = Double(digits) else { return nil }
        var unit = text.dropFirst(digits.count).lowercased()[...]
        if unit.hasPrefix(" ") { unit = unit.dropFirst() }
        if unit.hasSuffix("b") { unit = unit.dropLast() }
        if unit.hasSuffix("i") { unit = unit.dropLast() }
        guard let power = ["", "k", "m", "g", "t", "p"].firstIndex(of: String(unit)) else { return nil }
        let bytes = (0..<power).reduce(number) { value, _ in value * 1000 }
        return bytes < 9.2e18 ? Int64(bytes) : nil
    }
}
