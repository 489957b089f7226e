/// The records that the cluster's domain has for a question.
struct ZoneAnswer: Equatable {
    /// A record of the answer section.
    struct Item: Equatable {
        var record: ResourceRecord
        /// The address of the target of an SRV record.
        var targetAddress: RecordData?
    }

    var responseCode = ResponseCode.noError
    var items: [Item] = []
    /// So many items at the beginning are aliases (CNAME records), which lead from the question to the name of the others.
    var aliases = 0
    /// So many items behind these come first, too: the others are in random order.
    var nearest = 0
    /// Whether another client, or the same one the next time, may get another answer.
    var isForOnce = false
    /// The SOA record of an answer without records (RFC 2308).
    var authority: ResourceRecord?
    /// The name outside of the domain that the last alias leads to.
    var continuation: DomainName?
}
