/// Sizes as text, in the units of `--reserve-memory` and `--reserve-cpu`.
public enum Amount {
    /// `0.5`, with at most two digits after the point.
    public static func cpus(milli: Int64) -> String {
        let (whole, rest) = (milli / 10).quotientAndRemainder(dividingBy: 100)
        if rest == 0 { return "\(whole)" }
        return rest % 10 == 0 ? "\(whole).\(rest / 10)" : "\(whole).\(rest < 10 ? "0" : "")\(rest)"
    }

    static func cpus(nano: Int64) -> String { cpus(milli: nano / 1_000_000) }

    /// `200 MB`, rounded up.
    public static func memory(_ bytes: Int64) -> String {
        let megabytes = bytes >> 20 + (bytes & 0xFFFFF == 0 ? 0 : 1)
        return megabytes < 10_240 ? "\(megabytes) MB" : "\(megabytes >> 10) GB"
    }
}
