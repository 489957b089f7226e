import CLinux
import Glibc
import Platform

/// The nftables of one namespace: whole tables replaced in one transaction, by our own netlink messages.
///
/// A table carries a fingerprint of what it should hold in its comment; `holds` compares it and counts rules, so that a
/// process which starts anew sees what its predecessor left, and a table that somebody emptied is noticed.
final class PacketFilter {
    let session: NetlinkSession

    /// Opens a socket in the calling thread's namespace.
    convenience init() throws {
        self.init(NetlinkSession(try NetlinkSocket(family: NETLINK_NETFILTER)))
    }

    init(_ session: NetlinkSession) {
        self.session = session
    }

    /// How a table is known again without being built once more.
    struct Seal: Sendable, Equatable {
        let family: FilterTable.Family
        let table: String
        let fingerprint: String
        let rules: Int
        let chains: Int

        init(_ table: FilterTable) {
            family = table.family
            self.table = table.name
            fingerprint = PacketFilter.fingerprint(of: table)
            rules = table.chains.reduce(0) { $0 + $1.rules.count }
            chains = table.chains.count
        }
    }

    /// Makes the table be exactly this, in one transaction; connections that are tracked already keep their translation.
    ///
    /// The former rules still run for a moment after the commit, with empty maps. No rule may deny a packet because a map lacks it.
    func replace(_ table: FilterTable, sealed seal: Seal? = nil) throws {
        try transact(FilterEncoder.replacement(of: table, comment: (seal ?? Seal(table)).fingerprint))
    }

    /// Replaces the table unless it already is what it should be. Returns whether it had to.
    func ensure(_ table: FilterTable, sealed known: Seal? = nil) throws -> Bool {
        let seal = known ?? Seal(table)
        if try holds([seal]) { return false }
        try replace(table, sealed: seal)
        return true
    }

    /// Deletes a table; one that is not there is no error.
    func remove(_ table: String, _ family: FilterTable.Family = .ipv4) throws {
        try transact([FilterEncoder.create(table, family, comment: nil), FilterEncoder.removal(of: table, family)])
    }

    /// The same for a family that the kernel may not know.
    func removeIfPresent(_ table: String, _ family: FilterTable.Family) throws {
        if try has(table, family) { try remove(table, family) }
    }

    /// Whether there is a table of ours with that name, whatever became of its rules.
    func has(_ table: String, _ family: FilterTable.Family = .ipv4) throws -> Bool {
        try comments(family)[table] != nil
    }

    /// True where each of the tables has its fingerprint and as many chains and rules as it should.
    func holds(_ seals: [Seal]) throws -> Bool {
        for (family, seals) in Dictionary(grouping: seals, by: \.family) {
            let comments = try comments(family)
            guard seals.allSatisfy({ comments[$0.table] == $0.fingerprint }) else { return false }
            let chains = try list(NFT_MSG_GETCHAIN, family, "list chains").map { $0.text(NFTA_CHAIN_TABLE) }
            for seal in seals {
                let rules = try list(NFT_MSG_GETRULE, family, "list rules") { $0.text(NFTA_RULE_TABLE, seal.table) }
                guard rules.count(where: { $0.text(NFTA_RULE_TABLE) == seal.table }) == seal.rules,
                    chains.count(where: { $0 == seal.table }) == seal.chains
                else { return false }
            }
        }
        return true
    }

    private func comments(_ family: FilterTable.Family) throws -> [String: String] {
        var comments: [String: String] = [:]
        for table in try list(NFT_MSG_GETTABLE, family, "list tables") {
            guard let name = table.text(NFTA_TABLE_NAME), let data = table[NFTA_TABLE_USERDATA] else { continue }
            comments[name] = Self.comment(in: data)
        }
        return comments
    }

    private func list(
        _ type: nf_tables_msg_types, _ family: FilterTable.Family, _ purpose: String,
        _ filter: @escaping (inout NetlinkWriter) -> Void = { _ in }
    ) throws -> [NetlinkAttributes] {
        try list(type, family: family.rawValue, purpose, filter)
    }

    func list(
        _ type: nf_tables_msg_types, family: UInt8, _ purpose: String,
        _ filter: @escaping (inout NetlinkWriter) -> Void = { _ in }
    ) throws -> [NetlinkAttributes] {
        try session.dump(FilterEncoder.request(type, family: family, purpose, filter)).map {
            try $0.attributes(after: 4)
        }
    }

    // MARK: Transactions

    /// Sends messages as one batch: all of them take effect or none.
    func transact(_ requests: [NetlinkSession.Request]) throws {
        guard let last = requests.last else { return }
        var writer = NetlinkWriter()
        let begin = session.nextSequence()
        writer.message(type: UInt16(NLMSG_MIN_TYPE), flags: UInt16(NLM_F_REQUEST), sequence: begin) {
            FilterEncoder.header(&$0, family: UInt8(AF_UNSPEC), resource: UInt16(NFNL_SUBSYS_NFTABLES))
        }
        for (index, request) in requests.enumerated() {
            // One acknowledgement is enough: errors are answered without asking.
            let acknowledge = index == requests.count - 1 ? UInt16(NLM_F_ACK) : 0
            writer.message(
                type: request.type, flags: request.flags | UInt16(NLM_F_REQUEST) | acknowledge,
                sequence: session.nextSequence(), request.body)
        }
        let end = session.nextSequence()
        writer.message(type: UInt16(NLMSG_MIN_TYPE) + 1, flags: UInt16(NLM_F_REQUEST), sequence: end) {
            FilterEncoder.header(&$0, family: UInt8(AF_UNSPEC), resource: UInt16(NFNL_SUBSYS_NFTABLES))
        }
        OwnTransactions.note()
        try session.channel.send(writer.bytes)

        var failure: OverlayError?
        while true {
            for message in try NetlinkMessage.parse(try session.channel.receive())
            where message.type == UInt16(NLMSG_ERROR) {
                let index = Int(message.sequence &- begin) - 1
                guard (-1..<requests.count).contains(index) else { continue }
                let purpose = index >= 0 ? requests[index].purpose : "commit of: \(last.purpose)"
                if failure == nil { failure = NetlinkSession.failure(in: message, purpose) }
                // An error of the batch's first message is the whole batch's, and the only answer.
                if index == -1 || index == requests.count - 1 {
                    if let failure { throw failure }
                    return
                }
            }
        }
    }

    // MARK: Fingerprints

    /// `martlet` and a digest of the messages that would make the table.
    static func fingerprint(of table: FilterTable) -> String {
        var writer = NetlinkWriter()
        for request in FilterEncoder.replacement(of: table, comment: "") { request.body(&writer) }
        return "martlet \(StableHash.text(of: writer.bytes))"
    }

    static func comment(in data: ArraySlice<UInt8>) -> String? {
        guard data.count >= 2, data.first == 0 else { return nil }
        return String(decoding: data.dropFirst(2).prefix { $0 != 0 }, as: UTF8.self)
    }
}
