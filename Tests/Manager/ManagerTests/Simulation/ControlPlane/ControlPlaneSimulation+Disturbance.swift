import Model
import Platform
import Raft
import RaftSimulation
import Store

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// What users and the world do.
extension ControlPlaneSimulation {
    func pick<Element>(_ elements: [Element]) -> Element? {
        elements.isEmpty ? nil : elements[Int(random.below(UInt64(elements.count)))]
    }

    // MARK: Users

    func command() {
        let services = state.snapshot.all(Service.self).filter { WorkloadService($0) == nil && $0.spec.drillID == nil }
        switch random.below(10) {
        case 0, 1: if services.count < 4 { create() }
        case 2, 3, 4:
            let replicas = random.below(7)
            change(pick(services), "\(replicas) replicas") { if !$0.isGlobal { $0.mode = .replicated(replicas) } }
        case 5, 6: update(pick(services))
        case 7:
            guard services.count > 2, let id = pick(services)?.id else { return }
            write("remove \(id)") { if let service = $0.get(Service.self, id) { try $0.remove(service) } }
        default:
            guard let id = pick(nodes)?.id else { return }
            let availability = pick([NodeAvailability.active, .active, .drain, .pause]) ?? .active
            write("\(id) is \(availability)") { transaction in
                guard var node = transaction.get(Node.self, id) else { return }
                node.spec.availability = availability
                try transaction.put(node)
            }
        }
    }

    /// Changes a service as the API does it.
    func apply(
        to service: Service?, _ what: String,
        _ body: @escaping @Sendable (ServiceRules, Service, Timestamp) throws -> Service
    ) {
        guard let id = service?.id else { return }
        write("\(id): \(what)") { transaction in
            guard let service = transaction.get(Service.self, id) else { return }
            let rules = ServiceRules(view: try AccessView(transaction.snapshot, tokenID: nil))
            let changed = try body(rules, service, transaction.now)
            try transaction.put(changed)
            try VersionHistory.note(
                changed, after: service, by: "user", "updated", formerWorked: rules.hasSettled(service),
                in: &transaction)
        }
    }

    func change(_ service: Service?, _ what: String, _ body: @escaping @Sendable (inout ServiceSpec) -> Void) {
        apply(to: service, what) { rules, service, _ in
            var spec = service.spec
            body(&spec)
            return try rules.change(service, to: spec)
        }
    }

    func update(_ service: Service?) {
        let image = pick([.steady, .steady, .steady, .brief, .faulty, .broken] as [PretendImage]) ?? .steady
        let (step, wide) = (random.below(1_000), random.below(3))
        // Anonymous volumes bind only a task that stops first.
        let order = service?.spec.stack == nil ? pick(["start-first", "stop-first", "stop-first"]) : "stop-first"
        let action = pick(["rollback", "pause", "continue"])
        change(service, "\(image) \(step), \(order ?? "")") { spec in
            spec.taskTemplate.containerSpec?.image = image.rawValue
            spec.taskTemplate.containerSpec?.env = ["STEP=\(step)"]
            spec.updateConfig = UpdateConfig(
                parallelism: wide, delay: 1_000_000_000, failureAction: action, monitor: 2_000_000_000, order: order)
        }
    }

    private func create() {
        let id = identifiers.next()
        let (isGlobal, replicas) = (random.below(4) == 0, random.below(6))
        var spec = ServiceSpec(
            name: "service-\(id)",
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: PretendImage.steady.rawValue),
                restartPolicy: RestartPolicy(condition: .any, delay: 1_000_000_000),
                networks: random.below(3) > 0 ? [NetworkAttachmentConfig(target: "app")] : nil),
            mode: isGlobal ? .global : .replicated(replicas))
        if random.below(2) == 0 { spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)]) }
        let made = spec
        write("create \(id), \(isGlobal ? "global" : "\(replicas)")") { transaction in
            let rules = ServiceRules(view: try AccessView(transaction.snapshot, tokenID: nil))
            try transaction.put(try rules.create(made, id: id, at: transaction.now))
        }
    }

    // MARK: Faults

    func befall() throws {
        guard let manager = pick(managers), let node = pick(nodes) else { return }
        let isPower = random.below(2) == 0
        let pause = Duration.milliseconds(Int64(random.below(random.below(3) == 0 ? 30_000 : 3_000)))
        switch random.below(10) {
        case 0, 1:
            note("\(manager.id) ends\(isPower ? " with its machine" : "")")
            manager.stop(byPowerLoss: isPower)
            time.after(pause) { [self] in attempt { try manager.start() } }
        case 2, 3:
            note("\(node.id) ends\(isPower ? " with its machine" : "")")
            node.beginTrouble()
            node.stop(byPowerLoss: isPower)
            time.after(pause) { [self] in
                node.endTrouble()
                attempt { try node.start() }
            }
        case 4: cut(node.id, managers.map(\.id), for: pause)
        case 5: cut(manager.id, managers.map(\.id) + nodes.map(\.id), for: pause)
        case 6: cut(node.id, [manager.id], for: pause)
        case 7: cut(node.id, nodes.map(\.id), for: pause)
        case 8:
            manager.disk.stallNanoseconds = random.below(3_000_000_000)
            manager.disk.operationsUntilStall = 1 + Int(random.below(20))
        default:
            let error = Duration.seconds(Int64(random.below(7_200)) - 3_600)
            note("the clock of \(isPower ? manager.id : node.id) is off by \(error)")
            if isPower { manager.clock.error = error } else { node.clock.error = error }
        }
    }

    private func attempt(_ body: () throws -> Void) {
        do { try body() } catch { fail("\(error)") }
    }

    private func cut(_ machine: String, _ others: [String], for pause: Duration) {
        let pairs = others.filter { $0 != machine }.map { Set([machine, $0]) }
        note("\(machine) does not reach \(others.joined(separator: " ")) for \(pause)")
        setLinks(pairs, areCut: true)
        time.after(pause) { [self] in setLinks(pairs, areCut: false) }
    }

    private func setLinks(_ pairs: [Set<String>], areCut: Bool) {
        for pair in pairs {
            let reasons = (cuts[pair] ?? 0) + (areCut ? 1 : -1)
            cuts[pair] = reasons > 0 ? reasons : nil
            for node in nodes where pair.contains(node.id) && managers.contains(where: { pair.contains($0.id) }) {
                if areCut { node.beginTrouble() } else { node.endTrouble() }
            }
            let ends = managers.filter { pair.contains($0.id) }.map(\.place)
            guard ends.count == 2 else { continue }
            for link in [(ends[0], ends[1]), (ends[1], ends[0])] {
                let link = SimulatedNetwork.Link(from: link.0, to: link.1)
                if reasons > 0 { network.cutLinks.insert(link) } else { network.cutLinks.remove(link) }
            }
        }
    }
}
