/// Records of one name without duplicates.
struct UniqueRecords {
    private(set) var list: [(data: RecordData, targetAddress: RecordData?)] = []
    private var known: Set<RecordData> = []
    private var targets: Set<DomainName> = []

    /// - Parameter targetAddress: of the target of an SRV record; kept with the first record of each target.
    mutating func append(_ data: RecordData, targetAddress: RecordData? = nil) {
        guard known.insert(data).inserted else { return }
        guard targetAddress != nil, case .srv(_, _, _, let target) = data, targets.insert(target).inserted else {
            list.append((data, nil))
            return
        }
        list.append((data, targetAddress))
    }

    mutating func append(contentsOf data: [RecordData]) {
        for data in data { append(data) }
    }
}
