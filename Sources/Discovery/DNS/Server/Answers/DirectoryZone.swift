import Platform

/// The cluster's domain: makes its records from the directory when they are asked for.
struct DirectoryZone: Sendable {
    /// Steps from alias to alias that are followed.
    static let maximumAliases = 8

    let directory: any ServiceDirectory
    let domain: DomainName
    private let datacenter: String
    private let serviceTimeToLive: UInt32
    private let nodeTimeToLive: UInt32
    private let onlyPassing: Bool
    /// The address of the name server, where it has a single one.
    private let own: HostAddress?
    /// The end of names that SRV records lead to.
    private let nodes: DomainName
    private let addresses: DomainName
    private let nameServer: DomainName
    private let mailbox: DomainName
    /// The ends of services' names, without and with the datacenter, as they are in a query.
    private let serviceEnds: [[UInt8]]

    /// Fails where the domain or the datacenter is no domain name.
    init(_ settings: DNSServerSettings, directory: any ServiceDirectory) throws(DNSFormatError) {
        self.directory = directory
        domain = try DomainName(settings.domain).lowercased
        datacenter = try DomainName(settings.datacenter).lowercased.description
        serviceTimeToLive = settings.serviceTimeToLive
        nodeTimeToLive = settings.nodeTimeToLive
        onlyPassing = settings.onlyPassing
        own = settings.address.isWildcard ? nil : settings.address.host
        let center = try domain.name(of: DomainName(datacenter))
        nodes = try center.name(of: DomainName("node"))
        addresses = try center.name(of: DomainName("addr"))
        nameServer = try domain.name(of: DomainName("ns"))
        mailbox = try domain.name(of: DomainName("hostmaster"))
        let service = try DomainName("service")
        serviceEnds = [try domain.name(of: service).wire, try center.name(of: service).wire]
    }

    /// More instances go the long way, which drops addresses that several have by a set.
    private static let plainInstances = 64

    /// The packed answer to most questions: the addresses of a service's instances. It is made without the names and records that other
    /// answers need.
    ///
    /// - Parameter name: in lower case.
    /// - Returns: nil for all that `answer` has to look at.
    func packedAddresses(of name: UnsafeRawBufferPointer, _ type: RecordType) -> [UInt8]? {
        guard type == .a || type == .aaaa, let length = name.first.map(Int.init), length > 0, name[1] != 0x5F else {
            return nil
        }
        let end = UnsafeRawBufferPointer(rebasing: name[(1 + length)...])
        guard serviceEnds.contains(where: { $0.count == end.count && $0.elementsEqual(end) }) else { return nil }
        let service = String(decoding: name[1..<(1 + length)], as: UTF8.self)
        guard let instances = directory.instances(of: service, tag: nil), instances.count <= Self.plainInstances else {
            return nil
        }
        var addresses: [HostAddress] = []
        for entry in instances where entry.health == .passing || entry.health == .warning && !onlyPassing {
            guard entry.otherAddress.isEmpty, let address = HostAddress(entry.usedAddress) else { return nil }
            if address.isOf(type), !addresses.contains(address) { addresses.append(address) }
        }
        return addresses.isEmpty ? nil : PackedAnswer.pack(addresses, type, timeToLive: serviceTimeToLive)
    }

    /// The content at a name.
    private enum Content {
        case absent
        /// None: the name exists, but has no records of the type.
        case records([ZoneAnswer.Item])
        /// Those of a prepared query; so many at the beginning stay there.
        case choice([ZoneAnswer.Item], nearest: Int)
        case alias(DomainName, timeToLive: UInt32)
    }

    /// The answer to a question in lower case; nil if it is about a name of others.
    func answer(
        _ question: DomainName, _ type: RecordType, for client: HostAddress? = nil,
        using random: inout some RandomNumberGenerator
    ) -> ZoneAnswer? {
        guard question.isWithin(domain) else { return reverse(question, type) }
        var answer = ZoneAnswer()
        var name = question
        while true {
            switch content(of: name, type, for: client, using: &random) {
            case .absent where !directory.isLoaded:
                answer.responseCode = .serverFailure
                return answer
            case .absent:
                answer.responseCode = .noSuchName
                answer.authority = authority(of: domain)
                return answer
            case .records(let items):
                answer.items += items
                if items.isEmpty { answer.authority = authority(of: domain) }
                return answer
            case .choice(let items, let nearest):
                answer.items += items
                (answer.nearest, answer.isForOnce) = (nearest, true)
                if items.isEmpty { answer.authority = authority(of: domain) }
                return answer
            case .alias(let target, let timeToLive):
                answer.items.append(.init(record: ResourceRecord(name, timeToLive: timeToLive, .cname(target))))
                answer.aliases += 1
                guard type == .a || type == .aaaa else { return answer }
                guard target.isWithin(domain) else {
                    answer.continuation = target
                    return answer
                }
                guard answer.aliases < Self.maximumAliases else {
                    answer.responseCode = .serverFailure
                    return answer
                }
                name = target.lowercased
            }
        }
    }

    /// Names of addresses in the directory; those of other addresses are others' to say.
    private func reverse(_ question: DomainName, _ type: RecordType) -> ZoneAnswer? {
        guard let address = HostAddress(reverse: question) else { return nil }
        let names = directory.names(of: address).compactMap { try? domain.name(of: DomainName($0)) }
        guard !names.isEmpty else { return nil }
        var answer = ZoneAnswer()
        if type == .ptr || type == .any {
            answer.items = names.map {
                .init(record: ResourceRecord(question, timeToLive: nodeTimeToLive, .ptr($0)))
            }
        } else {
            answer.authority = authority(of: question)
        }
        return answer
    }

    private func content(
        of name: DomainName, _ type: RecordType, for client: HostAddress?,
        using random: inout some RandomNumberGenerator
    ) -> Content {
        switch DirectoryName(name, domain: domain, datacenter: datacenter) {
        case .domain:
            var records: [ResourceRecord] = []
            if type == .soa || type == .any { records.append(authority(of: domain)) }
            if type == .ns || type == .any {
                records.append(ResourceRecord(domain, timeToLive: nodeTimeToLive, .ns(nameServer)))
            }
            return .records(records.map { .init(record: $0) })
        case .nameServer: return addresses(own.map { [$0] } ?? [], of: name, type)
        case .service(let service, let tag):
            guard let instances = directory.instances(of: service, tag: tag) else { return .absent }
            let healthy = instances.filter { $0.health == .passing || $0.health == .warning && !onlyPassing }
            return content(of: name, type, healthy, timeToLive: serviceTimeToLive, isService: true, using: &random)
        case .query(let query):
            guard let choice = directory.choice(ofQuery: query, for: client) else { return .absent }
            return content(of: name, type, choice, using: &random)
        case .node(let node):
            guard let entry = directory.node(named: node) else { return .absent }
            return content(of: name, type, [entry], timeToLive: nodeTimeToLive, using: &random)
        case .address(let address): return addresses([address], of: name, type)
        case .branch: return .records([])
        case .unknown: return .absent
        }
    }

    private func content(
        of name: DomainName, _ type: RecordType, _ choice: DirectoryChoice,
        using random: inout some RandomNumberGenerator
    ) -> Content {
        let timeToLive = choice.timeToLive ?? serviceTimeToLive
        let all = content(of: name, type, choice.entries, timeToLive: timeToLive, isService: true, using: &random)
        guard case .records(let items) = all else { return all }
        // Records of several types are not in the order of the instances.
        guard choice.nearest > 0, type != .any,
            case .records(let nearest) = content(
                of: name, type, Array(choice.entries.prefix(choice.nearest)), timeToLive: timeToLive, isService: true,
                using: &random)
        else { return .choice(items, nearest: 0) }
        return .choice(items, nearest: nearest.count)
    }

    private func addresses(_ addresses: [HostAddress], of name: DomainName, _ type: RecordType) -> Content {
        let records = addresses.map { ResourceRecord(name, timeToLive: nodeTimeToLive, RecordData($0)) }
        return .records(records.filter { $0.type == type || type == .any }.map { .init(record: $0) })
    }

    private func content(
        of name: DomainName, _ type: RecordType, _ entries: [DirectoryEntry], timeToLive: UInt32,
        isService: Bool = false, using random: inout some RandomNumberGenerator
    ) -> Content {
        var data = UniqueRecords()
        if type == .a || type == .aaaa || type == .cname || type == .any {
            var hosts: [DomainName] = []
            var hasAddress = false
            for entry in entries {
                if let address = HostAddress(entry.usedAddress) {
                    hasAddress = true
                    for address in [address, HostAddress(entry.otherAddress)].compactMap(\.self) {
                        let record = RecordData(address)
                        if type == record.type || type == .any { data.append(record) }
                    }
                } else if let host = try? DomainName(entry.usedAddress) {
                    hosts.append(host)
                }
            }
            // A name has one alias and then nothing else (RFC 1034, 3.6.2): instances with addresses come first.
            if !hasAddress, let host = hosts.randomElement(using: &random) {
                return .alias(host, timeToLive: timeToLive)
            }
        }
        if isService, type == .srv || type == .any {
            for entry in entries {
                guard let (target, address) = target(of: entry) else { continue }
                data.append(
                    .srv(
                        priority: 1, weight: UInt16(clamping: entry.weight), port: UInt16(clamping: entry.port),
                        target: target), targetAddress: address.map { RecordData($0) })
            }
        }
        if type == .txt || type == .any {
            for entry in entries { data.append(contentsOf: entry.texts) }
        }
        return .records(
            data.list.map {
                .init(record: ResourceRecord(name, timeToLive: timeToLive, $0.data), targetAddress: $0.targetAddress)
            })
    }

    /// The name that leads to the address of an instance: the node's, unless the instance has one of its own.
    private func target(of entry: DirectoryEntry) -> (DomainName, HostAddress?)? {
        guard let address = HostAddress(entry.usedAddress) else {
            return (try? DomainName(entry.usedAddress)).map { ($0, nil) }
        }
        if entry.usedAddress == entry.nodeAddress, let name = try? nodes.name(of: DomainName(entry.node)) {
            return (name, address)
        }
        let digits = try? DomainName(labels: [address.hexadecimal])
        return digits.flatMap { try? addresses.name(of: $0) }.map { ($0, address) }
    }

    /// The record for names that do not exist. It has a short lifetime, because a name may exist at the next moment.
    private func authority(of name: DomainName) -> ResourceRecord {
        let data = StartOfAuthority(
            primary: nameServer, mailbox: mailbox, serial: UInt32(truncatingIfNeeded: directory.revision),
            refresh: 3_600, retry: 600, expire: 86_400, minimum: 0)
        return ResourceRecord(name, timeToLive: 0, .soa(data))
    }
}

extension RecordData {
    init(_ address: HostAddress) {
        switch address {
        case .ipv4(let address): self = .a(address)
        case .ipv6(let address): self = .aaaa(address)
        }
    }
}

extension HostAddress {
    fileprivate func isOf(_ type: RecordType) -> Bool {
        switch self {
        case .ipv4: type == .a
        case .ipv6: type == .aaaa
        }
    }
}

extension DirectoryEntry {
    fileprivate var usedAddress: String { address.isEmpty ? nodeAddress : address }

    /// Metadata as TXT records `key=value`; of a key that begins with `rfc1035-` the value alone.
    fileprivate var texts: [RecordData] {
        meta.sorted { $0.key < $1.key }.map { key, value in
            let text = Array((key.hasPrefix("rfc1035-") ? value : "\(key)=\(value)").utf8)
            return .txt(
                stride(from: 0, to: max(1, text.count), by: 255).map { Array(text[$0..<min($0 + 255, text.count)]) })
        }
    }
}
