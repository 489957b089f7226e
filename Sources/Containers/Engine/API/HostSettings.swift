package import DockerAPI
import Platform

/// A container's `HostConfig` (Engine API): one object on the wire, two parts here, because services have the second as well.
package struct HostSettings: Codable, Sendable, Equatable {
    package var configuration = HostConfiguration()
    package var options = HostOptions()

    package init() {}

    package init(from decoder: any Decoder) throws {
        configuration = try HostConfiguration(from: decoder)
        options = try HostOptions(from: decoder)
    }

    /// Every field is there, as clients in dynamic languages expect: null where it has no value.
    package func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: HostConfiguration.CodingKeys.self)
        for field in HostConfiguration.CodingKeys.allCases { try fields.encodeNil(forKey: field) }
        var more = encoder.container(keyedBy: HostOptions.CodingKeys.self)
        for field in HostOptions.CodingKeys.allCases { try more.encodeNil(forKey: field) }
        try configuration.encode(to: encoder)
        try options.encode(to: encoder)
    }

    /// Gives a container these settings.
    ///
    /// - Throws: `EngineError.invalid` or `.unsupported` that names the setting.
    package func apply(to specification: inout ContainerSpecification) throws(EngineError) {
        if options != HostOptions() { specification.options = options }
        try configuration.apply(to: &specification)
        if let memory = configuration.memory, memory != 0, memory < HostOptions.minimumMemory {
            throw EngineError(.invalid, "Minimum memory limit allowed is 6MB")
        }
    }

    /// The settings of a container, with Docker's defaults for those that are not set.
    init(_ specification: ContainerSpecification, on cgroups: Cgroups, runtime: String) {
        configuration = HostConfiguration(specification)
        options = specification.hostOptions
        if let memory = specification.limits.memoryBytes, memory > 0 {
            options.memorySwap = options.memorySwap(of: memory)
        }
        let isPrivileged = options.isPrivileged ?? false
        if options.memorySwappiness == -1 { options.memorySwappiness = nil }
        options.fillIn(\.memorySwap, 0)
        options.fillIn(\.memoryReservation, 0)
        options.fillIn(\.outOfMemoryScore, 0)
        options.fillIn(\.sharedMemoryBytes, 64 << 20, insteadOf: 0)
        options.fillIn(\.cpuShares, 0)
        options.fillIn(\.cpuPeriod, 0)
        options.fillIn(\.cpuQuota, 0)
        options.fillIn(\.cpuRealtimePeriod, 0)
        options.fillIn(\.cpuRealtimeRuntime, 0)
        options.fillIn(\.cpus, "")
        options.fillIn(\.memoryNodes, "")
        options.fillIn(\.blockWeight, 0)
        options.fillIn(\.blockWeightDevices, [])
        options.fillIn(\.blockReadBytes, [])
        options.fillIn(\.blockWriteBytes, [])
        options.fillIn(\.blockReadOperations, [])
        options.fillIn(\.blockWriteOperations, [])
        options.fillIn(\.devices, [])
        options.fillIn(\.cgroupNamespace, cgroups.isUnified ? "private" : "host", insteadOf: "")
        options.fillIn(\.ipcMode, "private", insteadOf: "")
        options.fillIn(\.cgroupParent, "")
        options.fillIn(\.pidMode, "")
        options.fillIn(\.utsMode, "")
        options.fillIn(\.userNamespace, "")
        options.fillIn(\.isPrivileged, false)
        options.fillIn(\.runtime, runtime, insteadOf: "")
        if !isPrivileged {
            options.fillIn(\.maskedPaths, RuntimeConfigurationBuilder.usuallyMasked)
            options.fillIn(\.readOnlyPaths, RuntimeConfigurationBuilder.usuallyReadOnly)
        }
        options.fillInRefused()
    }
}

extension HostOptions {
    /// Gives a field that says nothing its default.
    fileprivate mutating func fillIn<Value: Equatable>(
        _ field: WritableKeyPath<HostOptions, Value?>, _ value: Value, insteadOf nothing: Value? = nil
    ) {
        if self[keyPath: field] == nil || self[keyPath: field] == nothing { self[keyPath: field] = value }
    }
}
