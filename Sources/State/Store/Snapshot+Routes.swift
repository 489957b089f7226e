public import Model

extension Snapshot {
    /// The settings of the proxy; the defaults until somebody changes them.
    public var proxySettings: ProxySettings {
        read(ProxyConfiguration.self, ProxyConfiguration.onlyID, \.settings) ?? ProxySettings()
    }

    /// The IDs of the networks on which proxies reach tasks, sorted.
    public var routedNetworks: [String] {
        tables[position(of: ClusterTask.self)].keys(in: TaskIndex.routed).filter { $0 != TaskIndex.leaving }
    }

    /// The tasks that proxies reach on a network and that have not ended, sorted by ID.
    public func routedTasks(onNetwork id: String) -> [ClusterTask] {
        indexed(ClusterTask.self, by: TaskIndex.routed, id)
    }

    /// Tasks with routes that run and are to stop, sorted by id.
    public var leavingRoutedTasks: [ClusterTask] { indexed(ClusterTask.self, by: TaskIndex.routed, TaskIndex.leaving) }
}
