import Platform

/// The meaning of a name in the cluster's domain.
enum DirectoryName: Equatable {
    /// The domain itself.
    case domain
    /// `ns.DOMAIN`: the name server that is asked.
    case nameServer
    /// `[tag.]NAME.service`, `_NAME._tag.service`, `_NAME._tcp.service` (RFC 2782). A tag may have dots in it.
    case service(String, tag: String?)
    /// `NAME.query`, `_NAME._tcp.query`: a prepared query, whose name may have dots in it.
    case query(String)
    /// `NODE.node`. The name of a node may have dots in it.
    case node(String)
    /// `0a000102.addr`: an address in hexadecimal digits, the target of SRV records.
    case address(HostAddress)
    /// A name without records, but with names below it.
    case branch
    case unknown

    /// Reads a name in lower case that lies within the domain, with or without the datacenter before the domain: `dc1`, or `dc1.dc`.
    init(_ name: DomainName, domain: DomainName, datacenter: String) {
        guard let inner = name.removing(suffix: domain) else {
            self = .domain
            return
        }
        var labels = inner.labels.map { String(decoding: $0, as: UTF8.self) }
        if labels == ["dc"] || labels.suffix(2) == [datacenter, "dc"] { labels.removeLast() }
        if labels.last == datacenter { labels.removeLast() }
        switch labels.popLast() {
        case nil: self = .branch
        case "service": self = DirectoryName.service(labels)
        case "query": self = DirectoryName.preparedQuery(labels)
        case "node": self = labels.isEmpty ? .branch : .node(labels.joined(separator: "."))
        case "addr":
            if let first = labels.first {
                let address = labels.count == 1 ? HostAddress(hexadecimal: first.utf8) : nil
                self = address.map { .address($0) } ?? .unknown
            } else {
                self = .branch
            }
        case "ns" where labels.isEmpty: self = .nameServer
        default: self = .unknown
        }
    }

    private static func preparedQuery(_ labels: [String]) -> DirectoryName {
        guard let first = labels.first, let last = labels.last else { return .branch }
        guard last.hasPrefix(bytes: "_"), let name = first.after(bytes: "_") else {
            return .query(labels.joined(separator: "."))
        }
        // `_tcp.query`, as for services.
        if labels.count == 1 { return .branch }
        return .query(([String(name)] + labels.dropFirst().dropLast()).joined(separator: "."))
    }

    private static func service(_ labels: [String]) -> DirectoryName {
        guard let last = labels.last else { return .branch }
        let words = labels.compactMap { $0.after(bytes: "_").map { String($0) } }
        if words.count == labels.count {
            // A resolver that asks label by label (RFC 9156) must not hear that there is nothing below `_tcp.service`.
            if words.count == 1 { return .branch }
            return words.count == 2 ? .service(words[0], tag: words[1] == "tcp" ? nil : words[1]) : .unknown
        }
        return .service(last, tag: labels.count > 1 ? labels.dropLast().joined(separator: ".") : nil)
    }
}
