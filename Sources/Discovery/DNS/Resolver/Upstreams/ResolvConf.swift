import Platform

/// A file in the form of resolv.conf(5): the host's, as it is read, and those of containers, as they are written.
public struct ResolvConf: Sendable, Equatable {
    /// As they are written, each an address.
    public var nameServers: [String] = []
    public var searchDomains: [String] = []
    public var options: [String] = []

    private static let fileLimit = 64 << 10

    /// Reads a file's text. The last `search` or `domain` counts, and all `options`.
    public init(_ text: String) {
        for line in text.lines {
            let words = line.words
            guard words.count >= 2 else { continue }
            let values = words.dropFirst().prefix { !$0.hasPrefix(bytes: "#") && !$0.hasPrefix(bytes: ";") }.map(
                String.init)
            switch words[0] {
            case "nameserver": nameServers += values.prefix(1)
            case "search", "domain": searchDomains = values
            case "options": options += values
            default: continue
            }
        }
    }

    /// The host's; empty if there is none.
    public static func host() -> ResolvConf {
        ResolvConf((try? Files.readText(UpstreamServers.hostFile, limit: fileLimit)) ?? "")
    }

    /// The file of a container whose queries the node's resolver answers. What its user does not say is as on the host.
    ///
    /// - Parameters:
    ///   - searchDomains: `.` alone stands for none.
    ///   - hasNames: other containers have names on its networks. They are single words, which are to be asked for as they are,
    ///     unless an option says otherwise.
    public func forContainer(searchDomains: [String] = [], options: [String] = [], hasNames: Bool) -> String {
        var settings = options.isEmpty ? self.options : options
        if hasNames, !settings.contains(where: { $0.hasPrefix("ndots:") }) { settings.append("ndots:0") }
        return text(nameServers: ["\(SandboxSockets.address)"], searchDomains: searchDomains, options: settings)
    }

    /// The file with other settings in the place of those that are given.
    public func text(nameServers: [String] = [], searchDomains: [String] = [], options: [String] = []) -> String {
        var result = ""
        let domains = searchDomains.isEmpty ? self.searchDomains : searchDomains
        if !domains.isEmpty && domains != ["."] { result += "search \(Self.line(domains))\n" }
        for server in nameServers.isEmpty ? self.nameServers : nameServers {
            result += "nameserver \(Self.line([server]))\n"
        }
        let settings = options.isEmpty ? self.options : options
        if !settings.isEmpty { result += "options \(Self.line(settings))\n" }
        return result
    }

    /// Joins words to a line. A user's text cannot begin a line of its own.
    private static func line(_ words: [String]) -> String {
        words.flatMap(\.words).joined(separator: " ")
    }
}
