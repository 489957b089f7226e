public import DNS
import Platform

/// The `/etc/hosts` of containers.
public enum HostsFile {
    static let localhost = """
        127.0.0.1\tlocalhost
        ::1\tlocalhost ip6-localhost ip6-loopback
        fe00::0\tip6-localnet
        ff00::0\tip6-mcastprefix
        ff02::1\tip6-allnodes
        ff02::2\tip6-allrouters

        """

    /// `localhost`, and the container's own names for each of its addresses: the whole one, which may have a domain, and its first word.
    public static func text(_ hostname: String, domain: String? = nil, _ addresses: [HostAddress]) -> String {
        let whole = hostname + (domain.map { ".\($0)" } ?? "")
        let first = whole.split(byte: ".", maxSplits: 1).first.map(String.init) ?? whole
        let names = first == whole ? whole : "\(whole) \(first)"
        return localhost + addresses.map { "\($0)\t\(names)\n" }.joined()
    }

    /// For containers on the host's own network.
    public static func ofHost() -> String { (try? Files.readText("/etc/hosts", limit: 1 << 20)) ?? localhost }
}
