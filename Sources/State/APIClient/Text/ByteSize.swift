import Platform

/// Sizes in bytes as users write them and as Docker prints them.
package enum ByteSize {
    /// Bytes of `512M`; see `Quantity`.
    package static func parse(_ text: String) -> Int64? { Quantity.bytes(text) }

    /// `4.26MB`: four significant digits and units of 1,000, as Docker prints image sizes.
    package static func decimal(_ bytes: Int64) -> String { text(bytes, 1000, ["B", "kB", "MB", "GB", "TB", "PB"]) }

    /// `1.5GiB`: units of 1,024, as Docker prints memory.
    package static func binary(_ bytes: Int64) -> String {
        text(bytes, 1024, ["B", "KiB", "MiB", "GiB", "TiB", "PiB"])
    }

    private static func text(_ bytes: Int64, _ step: Double, _ units: [String]) -> String {
        var value = Double(bytes)
        var index = 0
        while value >= step, index < units.count - 1 {
            value /= step
            index += 1
        }
        let whole = String(Int64(value.magnitude)).count
        var scale = 1.0
        for _ in 0..<max(0, min(3, 4 - whole)) { scale *= 10 }
        var digits = "\((value * scale).rounded() / scale)"
        if digits.hasSuffix(".0") { digits.removeLast(2) }
        return digits + units[index]
    }
}
