extension ContainerEngine {
    /// Atomically replaces the data of a `ContainerFile` with `isRenewable`. Does nothing unless the container is running.
    ///
    /// The file is small and in memory, so it is written here, in order with the container's start and exit.
    public func renewFile(_ contentID: String, of id: String, with content: [UInt8]) throws {
        guard let record = table[id], record.isAlive else { return }
        try ContainerFiles(path: paths(id).files).renew(contentID, of: record.specification, with: content)
    }
}
