import Access
import ControlAPI
import Model
import Planning
import Platform
import Store

/// Writes the isolated copy of a stack for a drill: its networks, secrets, configs and stopped services. Pure.
///
/// Objects that exist already are kept, so it can be repeated after a commit in part.
struct StackCopy {
    private static let noteLimit = 20

    private var drill: Drill
    private var transaction: Transaction
    private let snapshot: Snapshot
    private let data: StackBackups
    private let features: [any LeaderFeature]
    private var mounts: [String: CopyMounts.Result] = [:]
    private var restored: [String: VolumeBackup] = [:]
    /// How the first replica of each service gets its data, by the ID of the service.
    private var databases: [String: DatabaseRestore] = [:]
    private var networkNames: CopyNames
    private var fileNames: CopyNames

    /// Writes the objects, and returns the drill with its sites and notes.
    ///
    /// - Throws: `Refusal` if the stack cannot be restored from the backup. Nothing is written then.
    static func write(for drill: Drill, in transaction: inout Transaction, features: [any LeaderFeature]) throws
        -> Drill
    {
        var copy = try StackCopy(for: drill, in: transaction, features: features)
        try copy.write()
        transaction = copy.transaction
        return copy.drill
    }

    private init(for drill: Drill, in transaction: Transaction, features: [any LeaderFeature]) throws {
        self.drill = drill
        self.features = features
        self.transaction = transaction
        snapshot = transaction.snapshot
        data = StackBackups(
            of: drill.stack, in: try snapshot.completeBackup(drill.backupID, for: drill.stack), snapshot)
        networkNames = CopyNames(for: drill)
        fileNames = CopyNames(for: drill)
    }

    private mutating func write() throws {
        try data.checkHasData()
        drill.backupID = data.backup.id
        var places = CopyMounts(for: drill, data, snapshot)
        for service in data.services { mounts[service.id] = places.mounts(of: service) }
        restored = places.restored
        findDatabases()
        drill.size = restored.values.compactMap(\.volume.size).reduce(0, &+)
        try noteGaps()
        let started = chooseServices()
        var serviceNames = CopyNames(for: drill)
        let names = Dictionary(data.services.compactMap(\.name).map { ($0, serviceNames.name(for: $0)) }) { $1 }
        drill.sites = sites(of: started)
        for service in started { addLoad(of: service, as: names[service.name ?? ""] ?? "") }
        try checkVolumeNames(of: started)
        for service in started { try write(service, ServiceCopy(drill: drill, names: names)) }
        for service in started { try writeHostname(of: service) }
        drill.awaitedServiceIDs = started.filter {
            $0.spec.group?.role != .before && (drill.keptName == nil || mounts[$0.id]?.hasData == true)
        }.map(copyID)
        if started.contains(where: \.spec.usesDiscovery) { drill.awaitsKeys = true }
        if drill.awaitedServiceIDs.isEmpty { drill.isPartial = true }
        let more = drill.notes.count - Self.noteLimit
        if more > 0 { drill.notes = drill.notes.prefix(Self.noteLimit) + ["and \(more) more notes"] }
    }

    private func copyID(of service: Service) -> String { drill.objectID("service \(service.id)") }

    private func main(of service: Service) -> Service? {
        data.groups.main(of: service.id).flatMap { id in data.services.first { $0.id == id } }
    }

    private func volumeNames(of service: Service) -> [String] {
        mounts[service.id]?.mounts.compactMap(\.volumeName) ?? []
    }

    // MARK: What is restored and started

    private mutating func noteGaps() throws(Refusal) {
        for record in data.missing {
            let place = "\(record.volume.shortName) of \(record.hostname)"
            guard record.createdAt >= data.backup.createdAt || drill.keptName != nil else {
                throw Refusal(.invalid, "the backup \(data.backup.id) does not have \(place)")
            }
            drill.notes.append("\(place) is not in the backup")
            drill.isPartial = true
        }
        for (_, row) in restored.sorted(by: { $0.key < $1.key }) where row.backupID != data.backup.id {
            drill.notes.append(
                "\(row.volume.shortName) is from the earlier backup of \(Timestamp(seconds: row.createdAt.seconds))")
        }
    }

    /// A drill starts the services with data or a check, and their main services. A second stack has all services.
    private mutating func chooseServices() -> [Service] {
        var chosen = Set<String>()
        for service in data.services {
            let name = service.name ?? service.id
            let hasData = mounts[service.id]?.hasData == true
            guard hasData || drill.keptName != nil || service.spec.backupCheck != nil else { continue }
            if runsToItsEnd(service) {
                if hasData { drill.notes.append("\(name) is not started, because it is a job or has no replicas") }
            } else if let obstacle = obstacle(to: service) ?? main(of: service).flatMap(obstacle) {
                drill.notes.append("\(name) is \(hasData ? "only restored" : "not started"), because \(obstacle)")
                drill.isPartial = true
            } else {
                chosen.formUnion([service.id, main(of: service)?.id ?? service.id])
            }
        }
        let started = data.services.filter { chosen.contains($0.id) }
        for service in started {
            for source in mounts[service.id]?.empty ?? [] {
                drill.notes.append("\(service.name ?? "") gets an empty volume for \(source), which has no backup")
            }
        }
        return started
    }

    /// The files that a dump replaces are not restored, so their volumes start empty.
    private mutating func findDatabases() {
        let all = DatabaseRestore.all(in: data.services.flatMap { data.backups(of: $0) }, BackupSelection(snapshot))
        for service in data.services {
            let own = all.filter { $0.service.id == service.id }
            guard let database = own.first(where: { $0.slot == snapshot.firstTask(of: service).slotName }) ?? own.first
            else { continue }
            databases[service.id] = database
            let rows = database.replaced.compactMap(\.row?.id)
            restored = restored.filter { !rows.contains($0.value.id) }
        }
    }

    private mutating func addLoad(of service: Service, as name: String) {
        guard let database = databases[service.id] else { return }
        drill.notes += [database.problem, database.warning].compactMap(\.self)
        guard case .dump = database.outcome,
            let volume = volumeNames(of: service).first(where: { restored[$0] != nil }),
            let index = drill.sites.firstIndex(where: { $0.backups[volume] != nil })
        else { return }
        let load = DumpLoad(slot: "\(name.lowercased()).1", volume: volume)
        drill.sites[index].loads = (drill.sites[index].loads ?? []) + [load]
        drill.notes.append("\(database.name) starts from its dump")
    }

    /// Whether it has no lasting task: a job, a service without replicas, or one whose tasks have done their work.
    private func runsToItsEnd(_ service: Service) -> Bool {
        if let main = main(of: service) { return runsToItsEnd(main) }
        if service.spec.isJob || service.spec.replicas == 0 { return true }
        guard let last = snapshot.tasks(ofService: service.id).max(by: { $0.createdAt < $1.createdAt }) else {
            return false
        }
        return last.status.state == .complete && !RestartPolicy.wantsReplacement(of: last, in: service)
    }

    /// Why a service cannot run in isolation; nil if it can.
    private func obstacle(to service: Service) -> String? {
        if service.spec.group != nil, main(of: service) == nil { return "its main service is not in the stack" }
        if drill.keptName == nil, let provider = service.spec.connectedVariables.first?.provider {
            return "it needs the stack \(provider)"
        }
        // A check shows whether the database works on such files.
        if let database = databases[service.id], let problem = database.problem,
            drill.keptName != nil || service.spec.backupCheck == nil
        {
            return "\(problem). \(database.remedy)"
        }
        return ServiceCopy.reach(of: service.spec, mounts: mounts[service.id]?.mounts ?? [], snapshot).map {
            "it needs \($0)"
        }
    }

    /// Services that share a volume or form a group are at one site. A volume that no service mounts is a site of its own.
    private func sites(of started: [Service]) -> [Drill.Site] {
        var parts = restored.keys.sorted().map { (keys: Set([$0]), serviceIDs: [String]()) }
        for service in started {
            var part = (
                keys: Set(volumeNames(of: service) + ["group \(main(of: service)?.id ?? service.id)"]),
                serviceIDs: [copyID(of: service)]
            )
            let own = part.keys
            for other in parts where !other.keys.isDisjoint(with: own) {
                part.keys.formUnion(other.keys)
                part.serviceIDs = other.serviceIDs + part.serviceIDs
            }
            parts = parts.filter { $0.keys.isDisjoint(with: own) } + [part]
        }
        return parts.map { part in
            Drill.Site(
                backups: restored.filter { part.keys.contains($0.key) }.mapValues(\.id), serviceIDs: part.serviceIDs)
        }
    }

    /// A second stack must not start on the volumes that an earlier stack of its name has left.
    private func checkVolumeNames(of started: [Service]) throws(Refusal) {
        let names = restored.keys.sorted() + started.flatMap(volumeNames)
        let owned = snapshot.all(ClusterVolume.self) {
            $0.volume.owner?.hasPrefix(bytes: drill.copyName.lowercased() + "_") == true
        }
        guard let record = (names.flatMap(snapshot.volumes(named:)) + owned).first else { return }
        throw Refusal(
            .invalid,
            "\(record.hostname) has a volume \(record.volume.shortName) already. Choose another name for the stack")
    }

    // MARK: Objects

    private mutating func write(_ service: Service, _ copy: ServiceCopy) throws {
        var networks: [NetworkAttachmentConfig] = []
        for config in service.spec.attachedNetworks {
            guard let network = snapshot.get(Network.self, config.target) else { continue }
            // The services find each other by the names that they have in the stack.
            let aliases = (config.aliases ?? []) + [service.name].compactMap(\.self)
            networks.append(NetworkAttachmentConfig(target: try write(network), aliases: aliases))
        }
        var spec = copy.spec(
            of: service, mounts: mounts[service.id]?.mounts ?? [], networks: networks, main: main(of: service)?.name)
        let container = spec.taskTemplate.containerSpec
        spec.taskTemplate.containerSpec?.secrets = try container?.secrets?.map { reference in
            let file = try write(Secret.self, reference.id)
            return FileReference(secretID: file?.id, secretName: file?.name, file: reference.file)
        }
        spec.taskTemplate.containerSpec?.configs = try container?.configs?.map { reference in
            let file = try write(Config.self, reference.id)
            return FileReference(configID: file?.id, configName: file?.name, file: reference.file)
        }
        let id = copyID(of: service)
        guard !transaction.snapshot.has(Service.self, id) else { return }
        var created = try ServiceRules(view: AccessView(whole: transaction.snapshot), features: features)
            .create(spec, id: id, at: transaction.now)
        // Network policies tell teams apart by it.
        created.team = service.team
        try transaction.put(created)
        if let login = snapshot.get(ServiceLogin.self, service.id) {
            try transaction.put(ServiceLogin(serviceID: id, credentials: login.credentials.bytes, at: transaction.now))
        }
    }

    /// Some programs find their data only under the host name with which they wrote it.
    private mutating func writeHostname(of service: Service) throws {
        guard let name = data.hostname(of: service, in: snapshot),
            let slot = transaction.get(Service.self, copyID(of: service))?.example(slot: 1).slotName
        else { return }
        var row =
            transaction.get(SlotHostname.self, slot)
            ?? SlotHostname(id: slot, slot: slot, hostname: name, at: transaction.now)
        (row.hostname, row.volumes) = (name, volumeNames(of: service).sorted())
        try transaction.put(row)
    }

    /// Each network gets an internal one of its own, so that only those services meet that meet in the stack.
    private mutating func write(_ network: Network) throws -> String {
        let id = drill.objectID("network \(network.id)")
        var request = NetworkRequest(name: networkNames.name(for: network.networkName))
        guard !transaction.snapshot.has(Network.self, id) else { return id }
        request.isInternal = true
        request.enableIPv6 = network.enableIPv6
        request.options = network.options
        request.labels = network.labels.merging([StackLabel.name: drill.copyName]) { $1 }
        try transaction.put(
            try request.network(id: id, at: transaction.now, in: AccessView(whole: transaction.snapshot)))
        return id
    }

    /// The copy has files of its own. Otherwise the stack could not remove or replace its files while the copy exists.
    private mutating func write<Kind>(_ type: FileObject<Kind>.Type, _ id: String?) throws -> FileObject<Kind>? {
        guard let file = id.flatMap({ snapshot.get(type, $0) }) else { return nil }
        var copy = FileObject<Kind>(id: drill.objectID("file \(file.id)"), createdAt: transaction.now, spec: file.spec)
        copy.spec.name = fileNames.name(for: file.spec.name, key: file.id)
        copy.spec.labels = (file.spec.labels ?? [:]).merging([StackLabel.name: drill.copyName]) { $1 }
        if let present = transaction.get(type, copy.id) { return present }
        try transaction.put(copy)
        return copy
    }
}

extension StackBackups {
    /// - Throws: `Refusal` unless the stack exists and the backup has some of its data.
    func checkHasData() throws(Refusal) {
        guard !services.isEmpty else {
            throw Refusal(.notFound, "there is no stack \(stack.prefix(80)). 'clusterctl stack ls' lists them")
        }
        guard isEmpty else { return }
        throw Refusal(
            .invalid,
            "the backup \(backup.id) has no data of the stack \(stack). 'clusterctl backup ls --backup \(backup.id)' lists what it has"
        )
    }
}
