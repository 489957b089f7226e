extension HostConfiguration {
    func applyIsolation(to specification: inout ContainerSpecification) throws(EngineError) {
        specification.addedCapabilities = addedCapabilities ?? []
        specification.droppedCapabilities = droppedCapabilities ?? []
        specification.isRootReadOnly = isRootReadOnly ?? false
        specification.groups = groups ?? []
        specification.sysctls = sysctls ?? [:]
    }

    mutating func showIsolation(of specification: ContainerSpecification) {
        addedCapabilities = specification.addedCapabilities
        droppedCapabilities = specification.droppedCapabilities
        isRootReadOnly = specification.isRootReadOnly
        groups = specification.groups
        sysctls = specification.sysctls
    }
}
