import Model
import Store

/// Tells new tasks which slots their service has. After scaling down, the numbers can have gaps.
package enum SlotLists {
    package static func plan(_ draft: inout Draft) {
        let new = Dictionary(grouping: draft.snapshot.newTasks.filter { $0.slots == nil }, by: \.serviceID)
        for id in new.keys.sorted() {
            guard let service = draft.snapshot.get(Service.self, id), service.spec.listsSlots else { continue }
            let slots = Slot.group(draft.tasks(of: id) { $0.desiredState != .remove })
            let numbers = slots.filter { $0.hasActive || $0.isSettled(for: service) }.compactMap(\.number).sorted()
            for var task in new[id] ?? [] {
                task.slots = numbers
                draft.put(task)
            }
        }
    }
}
