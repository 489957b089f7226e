import Platform

extension HostOptions {
    /// A request for devices that vendors describe by the Container Device Interface: by their names, or a number of GPUs.
    public struct DeviceRequest: Codable, Sendable, Equatable {
        /// `cdi` for devices by their full names; `nvidia`, `amd` or nothing for GPUs.
        public var driver: String?
        /// How many GPUs; -1 is all.
        public var count: Int?
        /// Instead of a number: `0`, `GPU-8f2c`, or full names such as `nvidia.com/gpu=0`.
        public var deviceIDs: [String]?
        /// Abilities of GPUs, `[["gpu"]]`. The devices must have all of one list.
        public var capabilities: [[String]]?
        public var options: [String: String]?

        public init(
            driver: String? = nil, count: Int? = nil, deviceIDs: [String]? = nil, capabilities: [[String]]? = nil
        ) {
            self.driver = driver
            self.count = count
            self.deviceIDs = deviceIDs
            self.capabilities = capabilities
        }

        /// A request for devices by their full names, as `--device` makes it.
        public static func named(_ names: [String]) -> DeviceRequest { DeviceRequest(driver: "cdi", deviceIDs: names) }

        enum CodingKeys: String, CodingKey {
            case driver = "Driver"
            case count = "Count"
            case deviceIDs = "DeviceIDs"
            case capabilities = "Capabilities"
            case options = "Options"
        }
    }
}

extension HostOptions.DeviceRequest {
    /// More GPUs than a machine has.
    private static let mostGPUs = 1_024

    /// Kinds of GPUs with the drivers and capabilities that stand for them, the preferred one first.
    private static let kinds: [(name: String, drivers: Set<String>, capabilities: Set<String>)] = [
        (
            "nvidia.com/gpu", ["nvidia", "nvidia.cdi"],
            ["gpu", "nvidia", "compute", "compat32", "graphics", "utility", "video", "display"]
        ), ("amd.com/gpu", ["amd"], ["gpu", "amd"]),
    ]

    /// Whether devices are asked for by their full names, and no GPUs.
    public var isByName: Bool { driver == "cdi" }

    /// The kinds of GPUs that fulfil the request, the preferred one first.
    public var gpuKinds: [String] {
        Self.kinds.filter { kind in
            if let driver, !driver.isEmpty { return kind.drivers.contains(driver) }
            return (capabilities ?? []).contains { list in list.allSatisfy { kind.capabilities.contains($0) } }
        }.map { $0.name }
    }

    /// The full names of the GPUs that are asked for, if they are of this kind.
    public func names(of kind: String) -> [String] {
        var names = deviceIDs ?? []
        let number = min(count ?? 0, Self.mostGPUs)
        if names.isEmpty { names = number < 0 ? ["all"] : (0..<number).map { "\($0)" } }
        return names.map { $0.contains(byte: "=") ? $0 : "\(kind)=\($0)" }
    }

    /// What Docker says where no driver fits the request.
    public var selectionFailure: String {
        let lists = (capabilities ?? []).map { "[\($0.joined(separator: " "))]" }.joined(separator: " ")
        return "could not select device driver \"\(driver?.prefix(80) ?? "")\" "
            + "with capabilities: [\(lists.prefix(400))]"
    }

    /// Refuses requests that no node can fulfil.
    public func check() throws(OptionRefusal) {
        let (names, number) = (deviceIDs ?? [], count ?? 0)
        if isByName {
            if number != 0 { throw .invalid("unexpected count in CDI device request") }
            if options?.isEmpty == false { throw .invalid("unexpected options in CDI device request") }
            for name in names where CDIDeviceName(name) == nil {
                throw .invalid(
                    "invalid CDI device '\(Terminal.harmless(name).prefix(200))': it must be VENDOR/CLASS=NAME, such as "
                        + "nvidia.com/gpu=0")
            }
            return
        }
        if number != 0, !names.isEmpty { throw .invalid("cannot set both Count and DeviceIDs on device request") }
        guard number <= Self.mostGPUs else {
            throw .invalid("a container can have at most \(Self.mostGPUs) GPUs, not \(number)")
        }
        if gpuKinds.isEmpty { throw .unsupported(selectionFailure) }
    }
}
