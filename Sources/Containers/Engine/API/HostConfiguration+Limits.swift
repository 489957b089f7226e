extension HostConfiguration {
    func applyLimits(to specification: inout ContainerSpecification) throws(EngineError) {
        specification.limits = ContainerLimits(
            nanoCPUs: nanoCPUs, memoryBytes: memory, processes: pidsLimit)
        specification.resourceLimits = (ulimits ?? []).map {
            ResourceLimit(name: $0.name, soft: $0.soft, hard: $0.hard)
        }
    }

    mutating func showLimits(of specification: ContainerSpecification) {
        memory = specification.limits.memoryBytes ?? 0
        nanoCPUs = specification.limits.nanoCPUs ?? 0
        pidsLimit = specification.limits.processes.flatMap { $0 > 0 ? $0 : nil }
        ulimits = specification.resourceLimits.map { Ulimit(name: $0.name, soft: $0.soft, hard: $0.hard) }
    }
}
