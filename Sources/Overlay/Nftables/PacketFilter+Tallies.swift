import CLinux

extension PacketFilter {
    /// Reads the keys of a set that rules fill, with their packet counts.
    func tallies(in set: String, of table: FilterTable) throws -> [(key: [UInt8], packets: UInt64)] {
        let messages = try list(
            NFT_MSG_GETSETELEM, family: table.family.rawValue, "list set \(set)", Self.naming(set, table.name))
        let elements = try messages.flatMap { try $0.nested(NFTA_SET_ELEM_LIST_ELEMENTS)?.entries ?? [] }
        return try elements.compactMap { entry in
            let element = try NetlinkAttributes(entry.value)
            let counter = try element.nested(NFTA_SET_ELEM_EXPR)?.nested(NFTA_EXPR_DATA)
            guard let key = try element.nested(NFTA_SET_ELEM_KEY)?[NFTA_DATA_VALUE],
                let packets: UInt64 = counter?.number(NFTA_COUNTER_PACKETS)
            else { return nil }
            return (Array(key), UInt64(bigEndian: packets))
        }
    }

    func empty(_ set: String, of table: FilterTable) throws {
        let body = Self.naming(set, table.name)
        try transact([
            FilterEncoder.request(NFT_MSG_DELSETELEM, family: table.family.rawValue, "empty set \(set)", body)
        ])
    }

    private static func naming(_ set: String, _ table: String) -> (inout NetlinkWriter) -> Void {
        {
            $0.text(NFTA_SET_ELEM_LIST_TABLE, table)
            $0.text(NFTA_SET_ELEM_LIST_SET, set)
        }
    }
}
