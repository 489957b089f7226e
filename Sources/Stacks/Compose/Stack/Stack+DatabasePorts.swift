package import Model
import Platform

/// The ports of databases that the files publish without an address. The conversion keeps them from other machines.
extension Stack {
    /// Leaves those open that the running services have open, because clients may depend on them.
    ///
    /// - Returns: a note for each port that stays open, and for each that is restricted for the first time.
    package mutating func keepOpenDatabasePorts(of running: [Service]) -> [String] {
        var notes: [String] = []
        for (index, service) in services.enumerated() {
            let present = running.first { $0.name == service.name }?.spec
            let open = present.map(DatabasePorts.openWithoutAddress) ?? []
            for port in service.restrictedPorts {
                let numbers = [port.publishedPort, port.targetPort].compactMap { $0 == 0 ? nil : $0.map(String.init) }
                let (text, subject) = (numbers.joined(separator: ":"), "port \(port.targetPort) of \(service.name)")
                let everywhere = "0.0.0.0:" + (numbers.count == 1 ? ":" : "") + text
                if open.contains(where: port.hasSameNumbers) {
                    services[index].spec.open(port)
                    notes.append(
                        "\(subject) stays open to all machines. To close it, write 127.0.0.1 as its address in the file. "
                            + "To keep it, write \(everywhere)")
                } else if present == nil || numbers.count == 2 && present.map(PortAddresses.init)?.isLocal(port) != true
                {
                    notes.append(
                        "\(subject) belongs to \(DatabasePorts.programs[port.targetPort] ?? ""), so it is "
                            + (numbers.count == 1 ? "not published" : "open only on 127.0.0.1")
                            + ". Use 'clusterctl port-forward \(service.name) \(port.targetPort)', or write \(everywhere) in the file"
                    )
                }
            }
            services[index].restrictedPorts = []
        }
        return notes
    }
}

extension PortConfig {
    fileprivate func hasSameNumbers(as other: PortConfig) -> Bool {
        targetPort == other.targetPort && publishedPort ?? 0 == other.publishedPort ?? 0
            && transport ?? .tcp == other.transport ?? .tcp
    }
}

extension ServiceSpec {
    /// Publishes a restricted port on all addresses.
    fileprivate mutating func open(_ port: PortConfig) {
        let ports = endpointSpec?.ports ?? []
        guard ports.contains(port) else {
            endpointSpec?.ports = ports + [port]
            return
        }
        let addresses = PortAddresses(of: self)
        labels?[Label.localPorts.name] = nil
        for other in ports where other != port && addresses[other]?.contains(PortAddresses.loopback) == true {
            PortAddresses.add(other, on: .loopback, to: &labels)
        }
    }
}
