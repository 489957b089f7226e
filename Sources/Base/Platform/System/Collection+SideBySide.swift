extension Collection where Element: Sendable {
    /// Transforms the elements concurrently, at most `limit` at a time. An error does not stop the others.
    ///
    /// - Returns: the results in the order of the elements.
    package func mapSideBySide<Value: Sendable>(
        limit: Int = 32, _ transform: @escaping @Sendable (Element) async throws -> Value
    ) async -> [Result<Value, any Error>] {
        await withTaskGroup(of: (Int, Result<Value, any Error>).self) { group in
            var results: [(Int, Result<Value, any Error>)] = []
            for (index, element) in enumerated() {
                if index >= limit, let result = await group.next() { results.append(result) }
                group.addTask {
                    do { return (index, .success(try await transform(element))) } catch {
                        return (index, .failure(error))
                    }
                }
            }
            for await result in group { results.append(result) }
            return results.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }
}
