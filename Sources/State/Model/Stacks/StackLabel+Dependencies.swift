import Platform

extension StackLabel {
    fileprivate static func dependencies(_ list: String?, in stack: String?) -> Set<String> {
        guard let list, let stack else { return [] }
        return Set(list.split(byte: ",").map { "\(stack)_\($0)" })
    }
}

extension ServiceSpec {
    /// The full names of the services that it needs, directly or not. It stops before them.
    public var dependencies: Set<String> { StackLabel.dependencies(labels?[Label.dependsOn.name], in: stack) }
}

extension ClusterTask {
    /// See `ServiceSpec.dependencies`. A change of the label replaces no task, and `serviceLabels` omits long labels.
    public var dependencies: Set<String> {
        StackLabel.dependencies(
            serviceLabels?[Label.dependsOn.name] ?? labels?[Label.dependsOn.name], in: labels?[StackLabel.name])
    }
}
