import CLinux
import Platform

extension FilterEncoder {
    /// NF_NAT_RANGE_PROTO_RANDOM_FULLY of <linux/netfilter/nf_nat.h>.
    private static let fullyRandom: UInt32 = 1 << 4

    /// Writes one expression as a list element: its name, then its attributes. `set` is the id of the anonymous map that
    /// was made for a `pickAddress`.
    static func write(
        _ expression: FilterExpression, set: UInt32?, _ family: FilterTable.Family, to writer: inout NetlinkWriter
    ) {
        writer.nest(NFTA_LIST_ELEM) {
            $0.text(NFTA_EXPR_NAME, name(of: expression))
            if [.masquerade, .notrack, .counter].contains(expression) { return }
            $0.nest(NFTA_EXPR_DATA) { writeAttributes(of: expression, set: set, family, to: &$0) }
        }
    }

    private static func name(of expression: FilterExpression) -> String {
        switch expression {
        case .payload, .setPayload: "payload"
        case .setSegmentSize: "exthdr"
        case .meta: "meta"
        case .socketIsTransparent: "socket"
        case .conntrack, .tuple, .setRequestZone: "ct"
        case .destinationAddressType, .reversePath: "fib"
        case .bitwiseAnd: "bitwise"
        case .compare, .bound: "cmp"
        case .immediate, .verdict: "immediate"
        case .verdictMap, .pickAddress, .member: "lookup"
        case .tally: "dynset"
        case .choose: "numgen"
        case .destinationTranslation, .sourceTranslation: "nat"
        case .masquerade: "masq"
        case .reject: "reject"
        case .notrack: "notrack"
        case .counter: "counter"
        }
    }

    private static func writeAttributes(
        of expression: FilterExpression, set: UInt32?, _ family: FilterTable.Family, to writer: inout NetlinkWriter
    ) {
        func number(_ attribute: some RawRepresentable<UInt32>, _ value: UInt32) {
            writer.value(attribute, value.bigEndian)
        }
        func data(_ attribute: some RawRepresentable<UInt32>, _ bytes: [UInt8]) {
            writer.nest(attribute) { $0.content(NFTA_DATA_VALUE, bytes) }
        }
        func comparison(_ register: UInt32, _ operation: nft_cmp_ops, _ bytes: [UInt8]) {
            number(NFTA_CMP_SREG, register)
            number(NFTA_CMP_OP, operation.rawValue)
            data(NFTA_CMP_DATA, bytes)
        }
        func lookup(_ name: String, _ register: UInt32, into result: UInt32?) {
            writer.text(NFTA_LOOKUP_SET, name)
            number(NFTA_LOOKUP_SREG, register)
            if let result { number(NFTA_LOOKUP_DREG, result) }
        }
        switch expression {
        case .payload(let base, let offset, let length, let register):
            number(NFTA_PAYLOAD_DREG, register)
            number(NFTA_PAYLOAD_BASE, base.rawValue)
            number(NFTA_PAYLOAD_OFFSET, offset)
            number(NFTA_PAYLOAD_LEN, length)
        case .setPayload(let base, let offset, let length, let register, let checksumOffset):
            number(NFTA_PAYLOAD_SREG, register)
            number(NFTA_PAYLOAD_BASE, base.rawValue)
            number(NFTA_PAYLOAD_OFFSET, offset)
            number(NFTA_PAYLOAD_LEN, length)
            number(
                NFTA_PAYLOAD_CSUM_TYPE, (checksumOffset == nil ? NFT_PAYLOAD_CSUM_NONE : NFT_PAYLOAD_CSUM_INET).rawValue
            )
            number(NFTA_PAYLOAD_CSUM_OFFSET, checksumOffset ?? 0)
        case .setSegmentSize(let register): segmentSize(&writer, from: register)
        case .meta(let key, let register):
            number(NFTA_META_DREG, register)
            number(NFTA_META_KEY, key.rawValue)
        case .socketIsTransparent(let register):
            number(NFTA_SOCKET_KEY, NFT_SOCKET_TRANSPARENT.rawValue)
            number(NFTA_SOCKET_DREG, register)
        case .conntrack(let key, let register):
            number(NFTA_CT_DREG, register)
            number(NFTA_CT_KEY, key.rawValue)
        case .setRequestZone(let register):
            number(NFTA_CT_SREG, register)
            number(NFTA_CT_KEY, NFT_CT_ZONE.rawValue)
            writer.value(NFTA_CT_DIRECTION, UInt8(0))
        case .tuple(let key, let isOfReply, let register):
            number(NFTA_CT_DREG, register)
            number(NFTA_CT_KEY, Self.key(key, family).rawValue)
            writer.value(NFTA_CT_DIRECTION, UInt8(isOfReply ? 1 : 0))
        case .destinationAddressType(let register):
            route(&writer, NFT_FIB_RESULT_ADDRTYPE, by: NFTA_FIB_F_DADDR.rawValue, into: register)
        case .reversePath(let register):
            route(&writer, NFT_FIB_RESULT_OIF, by: NFTA_FIB_F_SADDR.rawValue | NFTA_FIB_F_IIF.rawValue, into: register)
        case .bitwiseAnd(let register, let mask):
            number(NFTA_BITWISE_SREG, register)
            number(NFTA_BITWISE_DREG, register)
            number(NFTA_BITWISE_LEN, UInt32(mask.count))
            data(NFTA_BITWISE_MASK, mask)
            data(NFTA_BITWISE_XOR, mask.map { _ in 0 })
        case .compare(let register, let isEqual, let bytes):
            comparison(register, isEqual ? NFT_CMP_EQ : NFT_CMP_NEQ, bytes)
        case .bound(let register, let isLower, let bytes):
            comparison(register, isLower ? NFT_CMP_GTE : NFT_CMP_LTE, bytes)
        case .immediate(let register, let bytes):
            number(NFTA_IMMEDIATE_DREG, register)
            data(NFTA_IMMEDIATE_DATA, bytes)
        case .verdict(let verdict):
            number(NFTA_IMMEDIATE_DREG, 0)
            writer.nest(NFTA_IMMEDIATE_DATA) { $0.nest(NFTA_DATA_VERDICT) { write(verdict, to: &$0) } }
        case .verdictMap(let name, let register): lookup(name, register, into: 0)
        case .member(let name, let register, let isMember):
            lookup(name, register, into: nil)
            if !isMember { number(NFTA_LOOKUP_FLAGS, NFT_LOOKUP_F_INV.rawValue) }
        case .pickAddress(_, let register):
            lookup("__map%d", register, into: register)
            if let set { number(NFTA_LOOKUP_SET_ID, set) }
        case .tally(let name, let register):
            writer.text(NFTA_DYNSET_SET_NAME, name)
            number(NFTA_DYNSET_OP, NFT_DYNSET_OP_ADD.rawValue)
            number(NFTA_DYNSET_SREG_KEY, register)
            writer.nest(NFTA_DYNSET_EXPR) { $0.text(NFTA_EXPR_NAME, Self.name(of: .counter)) }
        case .choose(let choice, let modulus, let register):
            number(NFTA_NG_DREG, register)
            number(NFTA_NG_MODULUS, modulus)
            number(NFTA_NG_TYPE, choice.rawValue)
            number(NFTA_NG_OFFSET, 0)
        case .destinationTranslation(let address, let port):
            translation(&writer, NFT_NAT_DNAT.rawValue, family, address: address, port: port)
        case .sourceTranslation(let address, let hasRandomPort):
            translation(&writer, NFT_NAT_SNAT.rawValue, family, address: address, port: nil)
            if hasRandomPort { number(NFTA_NAT_FLAGS, Self.fullyRandom) }
        case .reject(let kind): rejection(&writer, kind, family)
        case .masquerade, .notrack, .counter: break
        }
    }

    private static func route(
        _ writer: inout NetlinkWriter, _ result: nft_fib_result, by flags: UInt32, into register: UInt32
    ) {
        writer.value(NFTA_FIB_DREG, register.bigEndian)
        writer.value(NFTA_FIB_RESULT, result.rawValue.bigEndian)
        writer.value(NFTA_FIB_FLAGS, flags.bigEndian)
    }

    private static func key(_ key: FilterExpression.TupleKey, _ family: FilterTable.Family) -> nft_ct_keys {
        switch key {
        case .source: family == .ipv6 ? NFT_CT_SRC_IP6 : NFT_CT_SRC_IP
        case .destination: family == .ipv6 ? NFT_CT_DST_IP6 : NFT_CT_DST_IP
        case .sourcePort: NFT_CT_PROTO_SRC
        case .destinationPort: NFT_CT_PROTO_DST
        }
    }

    private static func rejection(
        _ writer: inout NetlinkWriter, _ kind: FilterExpression.Rejection, _ family: FilterTable.Family
    ) {
        let type = kind == .tcpReset ? NFT_REJECT_TCP_RST : NFT_REJECT_ICMP_UNREACH
        // The codes of "destination unreachable" (RFC 792, RFC 4443).
        let (port, host): (UInt8, UInt8) = family == .ipv6 ? (4, 3) : (3, 1)
        let code: UInt8 = kind == .tcpReset ? 0 : kind == .portUnreachable ? port : host
        writer.value(NFTA_REJECT_TYPE, type.rawValue.bigEndian)
        writer.value(NFTA_REJECT_ICMP_CODE, code)
    }

    /// The option has the kind 2, and two bytes of data after its kind and length (RFC 9293, section 3.2).
    private static func segmentSize(_ writer: inout NetlinkWriter, from register: UInt32) {
        writer.value(NFTA_EXTHDR_SREG, register.bigEndian)
        writer.value(NFTA_EXTHDR_OP, NFT_EXTHDR_OP_TCPOPT.rawValue.bigEndian)
        writer.value(NFTA_EXTHDR_TYPE, UInt8(2))
        writer.value(NFTA_EXTHDR_OFFSET, UInt32(2).bigEndian)
        writer.value(NFTA_EXTHDR_LEN, UInt32(2).bigEndian)
    }

    private static func translation(
        _ writer: inout NetlinkWriter, _ type: UInt32, _ family: FilterTable.Family, address: UInt32, port: UInt32?
    ) {
        writer.value(NFTA_NAT_TYPE, type.bigEndian)
        writer.value(NFTA_NAT_FAMILY, UInt32(family.rawValue).bigEndian)
        writer.value(NFTA_NAT_REG_ADDR_MIN, address.bigEndian)
        if let port { writer.value(NFTA_NAT_REG_PROTO_MIN, port.bigEndian) }
    }

    static func write(_ verdict: FilterTable.Verdict, to writer: inout NetlinkWriter) {
        let code: Int32
        var chain: String?
        switch verdict {
        case .accept: code = NF_ACCEPT
        case .drop: code = NF_DROP
        case .return: code = NFT_RETURN.rawValue
        case .jump(let name): (code, chain) = (NFT_JUMP.rawValue, name)
        case .goto(let name): (code, chain) = (NFT_GOTO.rawValue, name)
        }
        writer.value(NFTA_VERDICT_CODE, code.bigEndian)
        if let chain { writer.text(NFTA_VERDICT_CHAIN, chain) }
    }
}
